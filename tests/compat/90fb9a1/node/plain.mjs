// The application, unchanged, as an ES module.
import { Server } from 'socket.io';
import { serve } from './app.cjs';

serve(Server);
