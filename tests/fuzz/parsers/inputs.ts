/** Inputs that are made from valid ones. Each character of a text here stands for one byte. */
import { Buffer } from "node:buffer";
import { Random } from "../random.ts";

export const SEED = Number(Deno.env.get("LUX9_FUZZ_SEED") ?? 1);
/** Multiplies the number of inputs. */
export const TIMES = Number(Deno.env.get("LUX9_FUZZ_TIMES") ?? 1);

const SIGNS = [
  ..."[]{}()<>'\"\\/*?!&%#:;,.=|-~ \t\r\n\0\xff",
  "\xff\xff\xff\xff",
  "\0\0\0\0",
  "\xf0\x9f\x98\x80",
  "\xef\xbb\xbf",
];
const VALUES = [
  ..."null true -1 0 0.5 1e999 4294967296 99999999999999999999 .nan [] {} [[]] __proto__ constructor ** .. \\ud800 %ff"
    .split(" "),
  '""',
  '{"toString":0,"valueOf":0}',
  "&a [*a]",
  "&a {a: *a}",
  "*a",
  "!!binary a",
  "!!set {a}",
  "? [a]",
];

export function* mutations(samples: readonly Uint8Array[], count: number): Generator<Buffer> {
  const random = new Random(SEED);
  for (let i = 0; i < count * TIMES; i++) {
    let text = Buffer.from(random.pick(samples)).toString("latin1");
    do text = mutated(text, random); while (random.once(2));
    yield Buffer.from(text, "latin1");
  }
}

function mutated(text: string, random: Random): string {
  const at = random.below(text.length + 1);
  const put = (part: string, dropped = 0, where = at) =>
    text.slice(0, where) + part + text.slice(where + dropped);
  switch (random.weighted({ byte: 2, sign: 4, value: 4, drop: 2, copy: 2, cut: 1 })) {
    case "byte":
      return put(String.fromCharCode(random.below(256)), 1);
    case "sign": {
      const sign = random.pick(SIGNS);
      return put(sign, random.once(2) ? sign.length : 0);
    }
    case "value": {
      const word = random.pick([...text.matchAll(/"[^"]*"|[\w/.]+/g)]);
      return put(random.pick(VALUES), word?.[0].length, word?.index);
    }
    case "drop":
      return put("", 1 + random.below(8));
    case "copy":
      return put(text.slice(random.below(text.length)).slice(0, 1 + random.below(30)));
    case "cut":
      return text.slice(0, at);
  }
}

/** Repeats a sign, a piece or a line of the sample up to any size. Repeated lines are numbered, so that keys differ. */
export function pumped(sample: Uint8Array, random: Random): (bytes: number) => Buffer {
  const text = Buffer.from(sample).toString("latin1");
  const kind = random.weighted({ sign: 2, piece: 2, line: 1 });
  const place = random.below(text.length);
  const at = kind === "line" ? text.lastIndexOf("\n", place) + 1 : place;
  const end = kind === "line" ? text.indexOf("\n", at) + 1 : at + 1 + random.below(8);
  const part = kind !== "sign" && text.slice(at, end) || random.pick(SIGNS);
  return (bytes) => {
    let middle = "";
    for (let i = 0; middle.length < bytes; i++) {
      middle += kind === "line" ? part.replace(/\w+/, (word) => word + i) : part;
    }
    return Buffer.from(text.slice(0, at) + middle + text.slice(at), "latin1");
  };
}
