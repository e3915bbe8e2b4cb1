import { type Condition, restrict } from "../conditions/restrict.ts";
import { run } from "../interop/command.ts";
import { guard } from "../interop/guard.ts";
import { LAUNCHER } from "../../os/mod.ts";

export interface Restricted extends AsyncDisposable {
  readonly folder: string;
  /** Runs a shell script in `folder` under the conditions, and returns both of its outputs. Its `lux9` has the home `home`. */
  sh(script: string): Promise<string>;
}

/** An empty folder on a simulated machine. Disposing of it stops the node. */
export async function restricted(...conditions: Condition[]): Promise<Restricted> {
  const folder = await Deno.makeTempDir({ prefix: "lux9-kernel-" });
  const guarded = cleanUp('"$1" --home "$2/home" down; rm -rf "$2"', LAUNCHER, folder);
  const [program, ...words] = restrict(...conditions);
  return {
    folder,
    async sh(script) {
      const whole = `exec 2>&1; cd "$FOLDER"; lux9() { "$LAUNCHER" --home "$FOLDER/home" "$@"; }\n${script}`;
      const options = { env: { LAUNCHER, FOLDER: folder }, timeoutMs: 300_000 };
      return (await run(program, [...words, "bash", "-c", whole], options)).stdout.trim();
    },
    [Symbol.asyncDispose]: () => guarded[Symbol.asyncDispose](),
  };
}

/** Runs a script when it is disposed of, or when the test is killed. */
export function cleanUp(script: string, ...words: string[]): AsyncDisposable {
  const stack = new AsyncDisposableStack();
  stack.use(guard(script, ...words));
  stack.defer(async () => void await run("sh", ["-c", script, "sh", ...words]));
  return stack;
}
