/** A translator that `lux9 translator build` has made. translators/script/script_module.ts describes its text. */
import { CODE, type Locate } from "./error_text.ts";
import { host, STDERR, variable } from "./host.ts";
import type { Input } from "./input.ts";
import { reportCaught } from "./missing.ts";
import { numberOf } from "./numbers.ts";
import { print, printResult } from "./output.ts";
import { runPreparations } from "./preparations.ts";

type Values = Record<string, string | boolean | ReturnType<typeof numberOf>>;

/** In the JSON of the source locations, the lines come after the files. */
const LINES = ',"lines":[';

export class Script {
  readonly #types: Record<string, string>;
  /** Read only after an error. Parsing all its lines can take more memory than the script itself. */
  readonly #places: string;
  readonly code: string;
  readonly #exports: Promise<Record<string, unknown>>;

  constructor(text: string) {
    const first = text.indexOf("\n");
    const second = text.indexOf("\n", first + 1);
    this.#types = JSON.parse(text.slice(0, first));
    this.#places = text.slice(first + 1, second);
    this.code = text.slice(second + 1);
    this.#exports = this.#load();
  }

  async #load(): Promise<Record<string, unknown>> {
    const { done, exports } = host.load(this.code, CODE);
    await done;
    await runPreparations();
    return exports;
  }

  async run(args: readonly string[], input: Input): Promise<void> {
    const exports = await this.#exports;
    reportCaught("load");
    if (variable("LUX9_LOAD_ONLY") !== undefined) return;
    const exported = (name: string) => {
      const found = exports[name];
      if (typeof found === "function") return found;
      throw new TypeError(
        `The translator exports no ${name === "default" ? "default function" : `function ${name}`}`,
      );
    };
    const values = this.#valuesOf(args);
    const member = { path: variable("LUX9_MEMBER") ?? "", key: variable("LUX9_KEY") ?? "" };
    if (variable("LUX9_INVERSE") !== undefined) {
      const files = input.files();
      const source = await exported("inverse")(files.at(-1), files[0], values, member);
      // A forgotten `return` would empty the file.
      if (source === undefined) {
        throw new TypeError(
          'The function inverse returned nothing: return the new source, or "" to empty it',
        );
      }
      return await printResult(source);
    }
    switch (variable("LUX9_TREE")) {
      case "list":
        return await printListing(exported("list")(input, values));
      case "read":
        return await printResult(exported("read")(input, member, values));
      default: {
        const result = await exported("default")(input, values);
        if (result === undefined) {
          host.write(
            STDERR,
            'The script returned nothing, so the output is empty: return "" if that is meant\n',
          );
        }
        return await printResult(result);
      }
    }
  }

  readonly locate: Locate = (line, column) => {
    const text = this.#places;
    const linesAt = text.indexOf(LINES);
    const { files }: { files: string[] } = JSON.parse(`${text.slice(0, linesAt)}}`);
    let start = linesAt + LINES.length - 1;
    for (let i = 0; i < line && start >= 0; i++) start = text.indexOf("[", start + 1);
    const row: number[] = start < 0 ? [] : JSON.parse(text.slice(start, text.indexOf("]", start) + 1));
    let at = 0;
    while (row[at + 3] < column) at += 3;
    return row.length === 0 ? undefined : `${files[row[at + 1]]}:${row[at + 2]}`;
  };

  #valuesOf(args: readonly string[]): Values {
    const values: Values = {};
    for (const arg of args) {
      const sign = arg.indexOf("=");
      if (sign < 0) throw new TypeError(`The argument ${JSON.stringify(arg)} has no name: write NAME=VALUE`);
      const [name, text] = [arg.slice(0, sign), arg.slice(sign + 1)];
      if (Object.hasOwn(values, name)) throw new TypeError(`The argument ${name} was given twice`);
      const type = this.#types[name];
      values[name] = type === "boolean" ? text === "true" : type === "number" ? numberOf(text) : text;
    }
    return values;
  }
}

async function printListing(members: AsyncIterable<unknown> | Promise<Iterable<unknown>>): Promise<void> {
  for await (const member of await members) {
    print(`${JSON.stringify(typeof member === "string" ? { path: member } : member)}\n`);
  }
}
