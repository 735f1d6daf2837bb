"""A stand-in for a node that receives its copies until a file exists, and that loses last copies in its stop.

    fake_node.py FILE PEER     PEER is the member to which its metrics show a link
"""
import http.server
import os
import signal
import socket
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        is_ready = os.path.exists(sys.argv[1])
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.sendto(b'READY=1' if is_ready else b'EXTEND_TIMEOUT_USEC=30000000', os.environ['NOTIFY_SOCKET'])
        self.send_response(200 if is_ready else 503)
        self.end_headers()
        text = f'gossamer_link_open{{peer="{sys.argv[2]}"}} 1\n' if is_ready else 'the node receives its copies'
        self.wfile.write(text.encode())


if __name__ == '__main__':
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(3))
    host, port = os.environ['GOSSAMER_OPS_LISTEN'].split(':')
    http.server.HTTPServer((host, int(port)), Handler).serve_forever()
