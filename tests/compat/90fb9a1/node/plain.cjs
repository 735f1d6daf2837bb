// The application, unchanged, in CommonJS.
'use strict';
require('./app.cjs').serve(require('socket.io').Server);
