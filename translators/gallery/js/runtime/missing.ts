/** A package may catch the error for something that Node has and this runtime lacks, and go on to a wrong answer. */
import { host, STDERR } from "./host.ts";

/** Packages try these to learn where they run, and have another way to the same answer. */
const PROBED =
  /^(process|global|require|navigator|WebAssembly|Atomics|Message\w+|BroadcastChannel|Performance\w*)$/;
const NEEDED = /^(Intl|Buffer|fetch|WebSocket|URLPattern|Crypto|CryptoKey|SubtleCrypto)$/;
export const INTL_ADVICE = "for Intl, import a polyfill of FormatJS, as docs/how-to/typescript.md shows";

const features = new Set<string>();
const noted = new Set<string>();

export function missing(feature: string, advice?: string): never {
  features.add(feature);
  throw new TypeError(`Scripts have no ${feature}${advice ? `: ${advice}` : ""}`);
}

/** Methods that fail with their names. */
export function missingMethods(owner: string, names: string): Record<string, () => never> {
  return Object.fromEntries(names.split(" ").map((name) => [name, () => missing(`${owner}.${name}`)]));
}

export function noteMissing(feature: string): void {
  if (!noted.has(feature)) {
    host.write(
      STDERR,
      `Scripts have no ${feature}, which this one looked for: its result may differ from Node's\n`
        .toWellFormed(),
    );
  }
  noted.add(feature);
}

/** Judges the errors that the script has caught so far. While it loads, they are tests for features, and only get a note. */
export function reportCaught(phase: "load" | "run"): void {
  for (const [name, hasThrown] of Object.entries(host.missed)) {
    delete host.missed[name];
    if (name in globalThis) continue;
    if (hasThrown && NEEDED.test(name)) features.add(name);
    else if (hasThrown ? PROBED.test(name) : name === "Intl") noteMissing(name);
  }
  for (const feature of features) {
    if (phase === "run") {
      throw new Error(`Scripts have no ${feature}. This one caught that error, so its result may be wrong`);
    }
    noteMissing(feature);
  }
  features.clear();
}
