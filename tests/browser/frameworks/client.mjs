// The client of both pages. The test gives the server's address and the token in the query.
import { connect } from 'gossamer-client';
import { io } from 'socket.io-client';

const query = new URLSearchParams(location.search);
export const client = connect(io(query.get('url'), { reconnectionDelay: 20 }), { fetchToken: () => query.get('token') });
export const textOf = (entries, error) => `${entries.map(({ args }) => args[0]).join(' ')}${error?.code ?? ''}`;
