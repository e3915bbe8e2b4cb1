/** The globals that QuickJS lacks and that pure packages expect. */
import { CONSOLE } from "./console.ts";
import { bytesOf, TextDecoder, TextEncoder } from "./encoding.ts";
import { host } from "./host.ts";
import { readFile } from "./input.ts";
import { defineLastMatch } from "./last_match.ts";
import { defineLocaleMethods } from "./locale/mod.ts";
import { prepare } from "./preparations.ts";
import { TIMERS } from "./timers.ts";
import { defineWebGlobals } from "./web/mod.ts";

export function defineGlobals(): void {
  Object.assign(globalThis, {
    self: globalThis,
    TextDecoder,
    TextEncoder,
    ...TIMERS,
    console: CONSOLE,
    Lux9: {
      prepare,
      readFile,
      readFolder: (path: string) => host.list(path).filter((name) => !/^\.\.?$/.test(name)),
    },
  });
  // QuickJS has seeded its own when the module was built.
  Math.random = random;
  defineWebGlobals();
  defineLocaleMethods();
  defineLastMatch();
}

/** Larger than a request for secure bytes: see web/crypto.ts. */
const words = new Uint32Array(256);
let wordsLeft = 0;

function random(): number {
  if (wordsLeft === 0) {
    host.random(bytesOf(words));
    wordsLeft = words.length;
  }
  return ((words[--wordsLeft] >>> 11) * 2 ** 32 + words[--wordsLeft]) / 2 ** 53;
}
