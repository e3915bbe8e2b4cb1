/** The settings of a serial line, in the words of Plan 9's uart(3). */
export interface LineSettings {
  readonly baud: number;
  readonly bits: number;
  readonly parity: "n" | "e" | "o";
  readonly stopBits: number;
  /** Flow control by RTS and CTS. */
  readonly obeysCts: boolean;
}

const DEFAULTS: LineSettings = { baud: 9600, bits: 8, parity: "n", stopBits: 1, obeysCts: false };
const BAUD_MIN = 50;
const BAUD_MAX = 20_000_000;

/** The settings after one word, such as `b9600`. Undefined if the word is no setting. */
export function withWord(settings: LineSettings, word: string): LineSettings | undefined {
  const number = Number(word.slice(1));
  if (/^b\d+$/.test(word) && number >= BAUD_MIN && number <= BAUD_MAX) return { ...settings, baud: number };
  if (/^l[5-8]$/.test(word)) return { ...settings, bits: number };
  if (/^p[neo]$/.test(word)) return { ...settings, parity: word[1] as LineSettings["parity"] };
  if (/^s[12]$/.test(word)) return { ...settings, stopBits: number };
  if (/^m[01]$/.test(word)) return { ...settings, obeysCts: number === 1 };
}

/** For a text that was checked already, such as `line` in lux9.yaml. */
export function settingsOf(text = ""): LineSettings {
  return text.split(" ").reduce((settings, word) => withWord(settings, word) ?? settings, DEFAULTS);
}

export function wordsOf({ baud, bits, parity, stopBits, obeysCts }: LineSettings): string {
  return `b${baud} l${bits} p${parity} s${stopBits} m${Number(obeysCts)}`;
}

/** How long the line takes for one byte, with its start, parity and stop bits. */
export function byteMs({ baud, bits, parity, stopBits }: LineSettings): number {
  return (1 + bits + (parity === "n" ? 0 : 1) + stopBits) * 1000 / baud;
}
