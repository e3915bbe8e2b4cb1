"""The numbers that Lux9 parses for a script, and writes for it. Each keeps its digits, or its use fails."""

import decimal
import json
import math
import re

# A float holds every integer below this.
EXACT_MAX = 2**53
# No text that is written can hold it, since UTF-8 has no surrogates.
MARK = "\udfff"


def parse_json(text):
    # With parse_float, each float costs a call. A float holds any 15 digits with an exponent below 100.
    is_plain = not re.search(r"\d(?:[\d.]{15}|[eE][-+]?\d{3})", text)
    return json.loads(text, parse_float=None if is_plain else float_or_decimal)


def number_of(text):
    """The value of a parameter of the type number."""
    if text.removeprefix("-").isdecimal() and abs(int(text)) >= EXACT_MAX:
        return int(text)
    return float_or_decimal(text)


def float_or_decimal(text):
    """A Decimal where a float would lose digits. Python refuses arithmetic that mixes the two."""
    number = float(text)
    shortest = repr(number)
    if shortest == text:
        return number
    exact = decimal.Decimal(text)
    if exact == decimal.Decimal(shortest):
        return number
    # Many programs print a float with more digits than it needs, such as 0.1 as 0.10000000000000001. That is still this float.
    digits = bytes(exact.as_tuple().digits).rstrip(b"\0")
    if digits and math.isfinite(number) and exact == decimal.Decimal(f"{number:.{len(digits) - 1}e}"):
        return number
    return LongDecimal(text)


class LongDecimal(decimal.Decimal):
    """Refuses a comparison with the float that it rounds to, such as a literal with the same digits, since that would not match."""

    __slots__ = ()
    __hash__ = decimal.Decimal.__hash__

    def _checked(compare):
        def checked(self, other):
            if isinstance(other, float) and math.isfinite(other) and other == float(self):
                raise ValueError(f'{self} is compared with a float that is too short for its digits: write Decimal("{self}")')
            return compare(self, other)

        return checked

    __eq__ = _checked(decimal.Decimal.__eq__)
    __ne__ = _checked(decimal.Decimal.__ne__)
    __lt__ = _checked(decimal.Decimal.__lt__)
    __le__ = _checked(decimal.Decimal.__le__)
    __gt__ = _checked(decimal.Decimal.__gt__)
    __ge__ = _checked(decimal.Decimal.__ge__)


def json_text(value, indent, refuse):
    """Like json.dumps, which has no way to write a Decimal as a number. `refuse` gets the other values that JSON lacks."""
    decimals = []

    def mark(one):
        if not isinstance(one, decimal.Decimal) or not one.is_finite():
            return refuse(one)
        decimals.append(str(one))
        return MARK

    text = json.dumps(value, indent=indent, ensure_ascii=False, allow_nan=False, default=mark)
    if not decimals:
        return text
    parts = text.split(f'"{MARK}"')
    if len(parts) != len(decimals) + 1:
        raise ValueError("it contains a lone surrogate")
    return "".join(part + digits for part, digits in zip(parts, [*decimals, ""]))
