"""Leaves out requests that break only a rule which JSON Schema cannot state: a limit in bytes or pairs, or a position's form."""
import schemathesis

BYTES_MAX = {'user': 128, 'room': 255, 'rooms': 255, 'to': 255, 'except': 255}
PAIRS_MAX = 1000


def fits_only_in_characters(value, field=None):
    if isinstance(value, dict):
        return any(fits_only_in_characters(one, name) for name, one in value.items())
    if isinstance(value, list):
        return any(fits_only_in_characters(one, field) for one in value)
    return isinstance(value, str) and field in BYTES_MAX and len(value) <= BYTES_MAX[field] < len(value.encode(errors='replace'))


def invents_position(body):
    """With a second start the request is invalid by the document too, so it stays."""
    if not isinstance(body, dict) or body.get('last') is not None:
        return False
    positions = [body[name] for name in ('since', 'before') if body.get(name) is not None]
    return len(positions) == 1 and isinstance(positions[0], str) and positions[0] != ''


def bars_too_many_pairs(body):
    if not isinstance(body, dict):
        return False
    commands, users, rooms = (body[name] if isinstance(body.get(name), list) else [] for name in ('commands', 'to', 'rooms'))
    return any(map(bars_too_many_pairs, commands)) or (body.get('until') is not None and len(users) * len(rooms) > PAIRS_MAX)


@schemathesis.hook
def filter_case(_context, case):
    return not (fits_only_in_characters(case.body) or invents_position(case.body) or bars_too_many_pairs(case.body))
