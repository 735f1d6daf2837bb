"""The node limits names in bytes, but JSON Schema counts characters. Requests on which the two disagree are left out."""
import schemathesis

BYTES_MAX = {'user': 128, 'room': 255, 'rooms': 255, 'to': 255, 'except': 255}


def fits_only_in_characters(value, field=None):
    if isinstance(value, dict):
        return any(fits_only_in_characters(one, name) for name, one in value.items())
    if isinstance(value, list):
        return any(fits_only_in_characters(one, field) for one in value)
    return isinstance(value, str) and field in BYTES_MAX and len(value) <= BYTES_MAX[field] < len(value.encode(errors='replace'))


@schemathesis.hook
def filter_case(_context, case):
    return not fits_only_in_characters(case.body)
