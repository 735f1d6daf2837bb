// The application with `attach`, as an ES module.
import { Server } from 'socket.io';
import { attach } from 'socket.io-gossamer';
import { serve } from './app.cjs';

serve(Server, attach);
