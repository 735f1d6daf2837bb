"""openapi-python-client generates a client from the document. Each route works through it, and has its effect on real sockets."""
import importlib
import sys
import time
import unittest

from backend_node import API_KEY, DOCUMENT, OPERATIONS, NodeCase
from commands import sh
from program import PATIENCE_S, use_own_network, wait_until


class GeneratedClient(NodeCase):
    def setUp(self):
        super().setUp()
        # The generator only warns when it leaves out a route or a schema.
        sh('openapi-python-client', 'generate', '--path', DOCUMENT, '--meta=none', '--fail-on-warning',
           '--output-path', self.folder / 'generated', cwd=self.folder)
        sys.path.append(str(self.folder))
        self.models = importlib.import_module('generated.models')
        self.start('--presence-rooms=team:*', '--history-rooms=chat:*', '--revocations-max=1', '--room-revocations-max=1')
        self.succeeded = set()
        self.client = self.enterContext(importlib.import_module('generated').AuthenticatedClient(
            self.url, API_KEY, timeout=PATIENCE_S, raise_on_unexpected_status=True,
            httpx_args={'event_hooks': {'response': [self.record]}}))
        self.ada = self.connect('1', rooms=['team:7'], info={'name': 'Ada'}, data={'plan': 'free'})
        self.bob = self.connect('2')

    def record(self, response):
        if response.is_success:
            self.succeeded.add((response.request.method, response.request.url.path))

    def call(self, operation, body, status=200, **headers):
        module = importlib.import_module(f'generated.api.default.{operation}')
        answer = module.sync_detailed(client=self.client, body=body, **headers)
        self.assertEqual(answer.status_code, status, answer.content)
        self.assertEqual(answer.parsed.additional_properties, {})
        return answer.parsed

    def apply(self, operation, body):
        self.assertEqual(self.call(operation, body), self.models.Applied(ok=True, complete=True, missing=[], gone=[]))

    def assert_heard(self, ada=(), bob=()):
        """The users have got exactly these events since the last check."""
        self.call('emit', self.models.Emit(all_=True, event='mark'))
        for user, events in ((self.ada, ada), (self.bob, bob)):
            for event in (*events, ['mark']):
                self.assertEqual(user.next_event(), event)

    def check_emit(self):
        body = self.models.Emit(to=['user:1'], event='notice', args=[{'text': 'é'}, None, 1.5])
        for _ in range(2):
            self.assertTrue(self.call('emit', body, idempotency_key='first').ok)
        other = self.models.Emit(to=None, all_=True, except_=['team:7'], event='other', args=None, volatile=None)
        self.assertEqual(self.call('emit', other, 422, idempotency_key='first').error.code, 'key_reused')
        self.call('emit', other)
        self.assertEqual(self.call('emit', self.models.Emit(event='nobody'), 400).error.code, 'bad_request')
        self.assert_heard(ada=[['notice', *body.args]], bob=[['other']])

    def check_queries(self):
        self.assertEqual(self.call('count', self.models.Count(all_=True)).count, 2)
        (socket,) = self.call('sockets', self.models.Sockets(to=['team:7'])).sockets
        self.assertEqual((socket.id, socket.user, socket.data['plan'], socket.rooms),
                         (self.ada.id, '1', 'free', ['team:7', 'user:1']))
        room = self.models.PresenceBody(room='team:7')
        wait_until(lambda: self.call('presence', room).count == 1)
        self.assertEqual([(one.user, one.info['name']) for one in self.call('presence', room).users], [('1', 'Ada')])
        asked = self.call('ask', self.models.Ask(all_=True, event='echo', args=[5], timeout=60000))
        self.assertEqual((asked.complete, sorted(asked.responses)), (True, [['1', 5], ['2', 5]]))
        self.assert_heard(ada=[['echo', 5]], bob=[['echo', 5]])

    def check_rooms(self):
        for operation, model, event in (('join', self.models.Rooms, ['news']),
                                        ('leave', self.models.Leave, ['gossamer:left', {'room': 'lobby', 'reason': 'leave'}])):
            self.apply(operation, model(to=['user:2'], rooms=['lobby']))
            self.call('emit', self.models.Emit(to=['lobby'], event='news'))
            self.assertEqual(self.bob.next_event(), event)
            self.assert_heard()
        self.apply('leave', self.models.Leave(to=['user:2'], rooms=['lobby'], until=0))  # The list has room for one bar.

    def check_batch(self):
        guest = self.connect('3')
        self.apply('batch', self.models.BatchBody(commands=[
            self.models.RoomsCommand(op=self.models.RoomsCommandOp.JOIN, to=['user:3'], rooms=['exit']),
            self.models.EmitCommand(op='emit', to=['exit'], event='bye'),
            self.models.DisconnectCommand(op='disconnect', to=['exit'])]))
        self.assertEqual([guest.next_event(), guest.next_event()], [['bye'], ['disconnect']])

    def check_history(self):
        room = 'chat:1'
        self.apply('join', self.models.Rooms(to=['user:2'], rooms=[room]))
        body = self.models.Publish(room=room, event='said', args=['é'])
        first = self.call('publish', body, idempotency_key='entry').position
        self.assertEqual(self.call('publish', body, idempotency_key='entry').position, first)
        command = self.models.PublishCommand(op='publish', room=room, event='waved')
        (second,) = self.call('batch', self.models.BatchBody(commands=[command])).positions
        self.assertEqual(self.bob.next_event(), ['said', 'é', {'room': room, 'position': first}])
        self.assertEqual(self.bob.next_event(), ['waved', {'room': room, 'position': second}])
        for start, positions in (({'last': 2}, [first, second]), ({'since': first}, [second]), ({'before': second}, [first])):
            page = self.call('history', self.models.History(room=room, **start))
            self.assertEqual((page.complete, [one.position for one in page.entries]), (True, positions))
        self.assertEqual(self.call('history', self.models.History(room=room, since='x'), 400).error.code, 'bad_position')
        self.assertTrue(self.call('forget', self.models.Forget(room=room)).ok)
        self.assertEqual(self.bob.next_event()[0], 'gossamer:reset')
        page = self.call('history', self.models.History(room=room, since=first))
        self.assertEqual((page.entries, page.complete, page.reason), ([], False, 'entries_removed'))

    def check_disconnect(self):
        guest = self.connect('4')
        self.apply('disconnect', self.models.Disconnect(to=[guest.id]))
        self.assertEqual(guest.next_event(), ['disconnect'])

    def check_revoke(self):
        guest = self.connect('5')
        self.apply('revoke', self.models.Revoke(user=5, until=time.time() + 3600))
        self.assertEqual(guest.next_event(), ['disconnect'])
        self.connect('5', refusal='token_revoked')
        self.assertEqual(self.call('revoke', self.models.Revoke(user='6'), 507).error.code, 'too_many_revocations')
        self.apply('revoke', self.models.Revoke(user='5', until=0))
        self.connect('5')

    def check_bar(self):
        vault, until = ['vault'], time.time() + 3600
        self.apply('leave', self.models.Leave(to=['user:7'], rooms=vault, until=until))
        self.connect('7', rooms=vault)
        self.assertEqual(self.call('count', self.models.Count(to=vault)).count, 0)
        further = self.models.Leave(to=['user:8'], rooms=vault, until=until)
        self.assertEqual(self.call('leave', further, 507).error.code, 'too_many_revocations')
        self.apply('batch', self.models.BatchBody(commands=[
            self.models.RoomsCommand(op=self.models.RoomsCommandOp.LEAVE, to=['user:7'], rooms=vault, until=0)]))
        self.connect('7', rooms=vault)
        self.assertEqual(self.call('count', self.models.Count(to=vault)).count, 1)

    def test_every_route_has_its_effect(self):
        self.check_emit()
        self.check_queries()
        self.check_rooms()
        self.check_batch()
        self.check_history()
        self.check_disconnect()
        self.check_revoke()
        self.check_bar()
        self.assert_heard()
        self.assertEqual(self.succeeded, OPERATIONS, 'this test must call each route of the document')


if __name__ == '__main__':
    use_own_network()
    unittest.main()
