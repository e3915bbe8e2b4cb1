/** The functions of js.c. */
interface Host {
  /** Without an offset, from the descriptor's position. 0 at the end. */
  read(fd: number, into: Uint8Array, offset?: number): number;
  /** A text must have no lone surrogate. */
  write(fd: number, data: string | Uint8Array): void;
  /** For reading. */
  open(path: string): number;
  close(fd: number): void;
  /** Undefined for a stream. */
  size(fd: number): number | undefined;
  list(path: string): string[];
  args(): string[];
  /** `NAME=VALUE` each. */
  environment(): string[];
  /** Undefined unless the bytes are UTF-8. */
  decode(bytes: Uint8Array): string | undefined;
  /** The name of the encoding that `sample` has, a line feed, and the text. */
  decodeLegacy(sample: Uint8Array, bytes: Uint8Array): string;
  /** The text must have no lone surrogate. */
  encode(text: string): Uint8Array<ArrayBuffer>;
  random(into: Uint8Array): void;
  /** Like `JSON.parse`, but `numberOf` makes the value of each number that is long enough to be rounded. */
  parseJson(text: string, numberOf: (text: string) => unknown): unknown;
  watchLongNumbers(watcher: LongNumberWatcher): void;
  /** Throws the syntax error of a script. */
  check(code: string, name: string): void;
  /** Runs a script, which may use `await`, and gives the value of its last statement. */
  evaluate(code: string, name: string): Promise<{ value: unknown }>;
  /** Runs a module. */
  load(code: string, name: string): { done: Promise<void>; exports: Record<string, unknown> };
  /** Runs the reactions of promises, until there are none. */
  runJobs(): void;
  /** A CommonJS module of tools/gallery/js_libraries.ts. */
  library(index: number): (module: object, require: () => object) => void;
  lastMatch(): [pattern: RegExp, text: string, index: number];
  /** Sets the time that timers have skipped, which `Date` adds to the clock. */
  skip(ms: number): void;
  /** The globals that were looked for in vain, and whether that has thrown. */
  readonly missed: Record<string, boolean>;
  exit(code: number): never;
  listen(
    onStart: () => void,
    onRejection: (promise: object, reason: unknown, isHandled: boolean) => void,
    onLoad: (text: string) => void,
  ): void;
}

/** QuickJS asks it about a bigint, a `Number` or a float, and does as usual if the answer is undefined. A text fails the run. */
export interface LongNumberWatcher {
  /** The value is compared with the number that it rounds to. */
  compared(value: unknown): string | undefined;
  /** The key is not in a `Map` or `Set` that may have long numbers. */
  missed(key: number): string | undefined;
  /** A number of 2^53 or more names a property. */
  named(key: number): string | undefined;
  /** These give the results of the global functions, and of those of `Number`. */
  parseInt(value: unknown, radix: unknown): number | bigint | object | undefined;
  parseFloat(value: unknown): bigint | object | undefined;
  isFinite(value: unknown): boolean | undefined;
  isInteger(value: unknown): boolean | undefined;
}

export const host: Host = Reflect.get(globalThis, "lux9Host");
Reflect.deleteProperty(globalThis, "lux9Host");

export const [STDIN, STDOUT, STDERR] = [0, 1, 2];

let environment: string[] | undefined;

/** An image has the variables of its loading, which are fewer than those of a run. */
export function forgetVariables(): void {
  environment = undefined;
}

export function variable(name: string): string | undefined {
  return (environment ??= host.environment()).find((one) => one.startsWith(`${name}=`))?.slice(
    name.length + 1,
  );
}
