"""The Python clients of session_balancers.test.mjs. Each makes a call, and prints its transport and a broadcast's size.

usage: balancer_client.py URL TOKEN EVENT ARGUMENT
"""
import queue
import sys

import socketio

PATIENCE_S = 30


def main(url, token, event, argument):
    clients = []
    for transports in (None, ['polling'], ['websocket']):
        client, inbox = socketio.Client(reconnection=False), queue.Queue()
        client.on('news', inbox.put)
        client.connect(url, transports=transports, auth={'token': token}, wait_timeout=PATIENCE_S)
        client.call(event, argument, timeout=PATIENCE_S)
        clients.append((client, inbox))
    print('connected', flush=True)
    for client, inbox in clients:
        print(client.transport(), len(inbox.get(timeout=PATIENCE_S)), flush=True)


if __name__ == '__main__':
    main(*sys.argv[1:])
