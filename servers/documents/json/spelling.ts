/** More digits than any program prints of a double in earnest. */
const DIGITS = 40;
/** SQLite prints 20 digits with the arithmetic of a long double, so its last digits are off by up to this part of the number. */
const PRINTING_ERROR = 10n ** 18n / 2n;

/**
 * Whether a JSON number means the double that it is read as: it is the double's shortest form, or the double printed with more digits.
 * An integer must read back with the same digits, since it may be an id.
 *
 *     0.1, 1.50, 0.10000000000000001    yes
 *     9007199254740993                  no, it is read as 9007199254740992
 *     3.14159265358979323846            no, the double is 3.14159265358979311600
 */
export function spellsDouble(token: string): boolean {
  const value = Math.abs(Number(token));
  const digits = digitsOf(token);
  if (digits === digitsOf(`${value}`)) return true;
  if (value === 0 || value === Infinity || /^-?\d+(\.0+)?$/.test(token)) return false;
  const exact = BigInt(value.toExponential(DIGITS - 1).replace(/e.*|\./g, ""));
  const written = BigInt(digits.slice(0, DIGITS).padEnd(DIGITS, "0"));
  const halfUnit = 10n ** BigInt(Math.max(DIGITS - digits.length, 0)) / 2n;
  // The two may lie on either side of a power of ten.
  return [[written, exact], [written, exact * 10n], [written * 10n, exact]].some(([a, b]) => {
    const distance = a > b ? a - b : b - a;
    return distance <= halfUnit || distance <= b / PRINTING_ERROR;
  });
}

/** The significant digits, so that 1.50 and 15e-1 compare equal. */
function digitsOf(number: string): string {
  return /[1-9](.*[1-9])?/.exec(number.replace(/e.*|\./gi, ""))?.[0] ?? "";
}
