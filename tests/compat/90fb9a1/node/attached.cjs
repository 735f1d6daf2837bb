// The application with `attach`, in CommonJS.
'use strict';
require('./app.cjs').serve(require('socket.io').Server, require('socket.io-gossamer').attach);
