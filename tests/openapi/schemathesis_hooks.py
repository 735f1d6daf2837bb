"""Leaves out requests that break only a rule which JSON Schema cannot state: a limit in bytes or pairs, or a position's form."""
import schemathesis

BYTES_MAX = {'user': 128, 'room': 255, 'rooms': 255, 'to': 255, 'except': 255}
PAIRS_MAX = 1000
USER_ROOM_BYTES_MAX = len('user:') + BYTES_MAX['user']


def exceeds_only_in_bytes(value, limit):
    return isinstance(value, str) and len(value) <= limit < len(value.encode(errors='replace'))


def fits_only_in_characters(value, field=None):
    if isinstance(value, dict):
        return any(fits_only_in_characters(one, name) for name, one in value.items())
    if isinstance(value, list):
        return any(fits_only_in_characters(one, field) for one in value)
    return field in BYTES_MAX and exceeds_only_in_bytes(value, BYTES_MAX[field])


def list_in(body, name):
    return body[name] if isinstance(body.get(name), list) else []


def invents_position(body):
    return any(isinstance(body.get(name), str) for name in ('since', 'before', 'replaces', 'deletes'))


def bars_too_much(body):
    users = list_in(body, 'to')
    is_long = any(exceeds_only_in_bytes(one, USER_ROOM_BYTES_MAX) for one in users)
    return body.get('until') is not None and (is_long or len(users) * len(list_in(body, 'rooms')) > PAIRS_MAX)


@schemathesis.hook
def filter_case(_context, case):
    if case.meta.generation.mode.is_negative:  # The document itself calls this request invalid.
        return True
    bodies = [case.body, *list_in(case.body, 'commands')] if isinstance(case.body, dict) else []
    return not (fits_only_in_characters(case.body)
                or any(invents_position(one) or bars_too_much(one) for one in bodies if isinstance(one, dict)))
