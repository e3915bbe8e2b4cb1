import { section, vector } from "./binary.ts";

const utf8 = (text: string) => new TextEncoder().encode(text);

/** The sections of `_start() { fd_write(2, …); proc_exit(1) }`, for an engine that does not know a kind of script. */
export function refusal(message: string): Uint8Array[] {
  const I32 = 0x7f;
  const FUNCTION_TYPE = 0x60;
  const I32_CONST = 0x41;
  const CALL = 0x10;
  const DROP = 0x1a;
  const END = 0x0b;
  const name = (text: string) => vector(utf8(text));
  const wasi = name("wasi_snapshot_preview1");
  const words = utf8(`${message}\n`);
  const constants = (...values: number[]) => values.flatMap((value) => [I32_CONST, value]);
  return [
    section(1, [
      3,
      FUNCTION_TYPE,
      4,
      I32,
      I32,
      I32,
      I32,
      1,
      I32,
      FUNCTION_TYPE,
      1,
      I32,
      0,
      FUNCTION_TYPE,
      0,
      0,
    ]),
    section(2, [2], wasi, name("fd_write"), [0, 0], wasi, name("proc_exit"), [0, 1]),
    section(3, [1, 2]),
    section(5, [1, 0, 1]),
    section(7, [2], name("memory"), [2, 0], name("_start"), [0, 2]),
    section(10, [1], vector([0, ...constants(2, 0, 1, 0), CALL, 0, DROP, ...constants(1), CALL, 1, END])),
    section(11, [1, 0, ...constants(0), END], vector([8, 0, 0, 0, words.length, 0, 0, 0], words)),
  ];
}
