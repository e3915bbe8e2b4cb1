/** A process for tests, in the place of one where a guest has broken out. The first argument of a run says what it does. */
import { encode, type FromProcess } from "../wire.ts";
import { SocketLine } from "../socket_line.ts";

const NOTHING = new Uint8Array(0);
const OUTCOME = { exitCode: 0, stderr: NOTHING, fuel: 0n, wallUs: 0, memoryBytes: 0 };

if (Deno.args.length > 0) {
  const line = new SocketLine();
  line.post({ kind: "ready" });
  for (;;) await obey(line);
}

async function obey(line: SocketLine): Promise<void> {
  const { run, args: [deed, ...args], limits, module } = line.nextOrder();
  const done = (more: object) => line.post({ kind: "done", run, outcome: { ...OUTCOME, ...more } });
  const ask = (ask: object) => line.post({ kind: "call", run, call: 1, ask } as FromProcess);
  const output = (length: number) => line.post({ kind: "output", run, bytes: new Uint8Array(length) });
  const tried = async (act: () => unknown) => {
    try {
      await act();
      return true;
    } catch {
      return false;
    }
  };
  switch (deed) {
    case "try": {
      const [file, port] = args;
      const worked = {
        read: await tried(() => Deno.readFileSync(file)),
        write: await tried(() => Deno.writeFileSync(file, NOTHING, { append: true })),
        changeModule: await tried(() => Deno.openSync(module.file, { write: true }).close()),
        changeCache: await tried(() =>
          Deno.removeSync(Deno.makeTempFileSync({ dir: Deno.env.get("DENO_DIR") }))
        ),
        connect: await tried(async () => (await Deno.connect({ port: Number(port) })).close()),
        spawn: await tried(() => new Deno.Command(Deno.execPath(), { args: ["--version"] }).outputSync()),
      };
      return done({ bytes: new TextEncoder().encode(JSON.stringify(worked)) });
    }
    case "pid":
      return done({ bytes: new TextEncoder().encode(String(Deno.pid)), loaded: 8n });
    case "huge frame":
      Deno.stdout.writeSync(encode({ kind: "ready" }).fill(255, 4, 8));
      return;
    case "ready again":
      return line.post({ kind: "ready" });
    case "other run":
      return line.post({ kind: "progress", run: run + 1, bytes: 0 });
    case "negative offset":
      return ask({ op: "stdin", offset: -1, count: 1 });
    case "two calls":
      ask({ op: "stdin", offset: 0, count: 1 });
      return ask({ op: "stdin", offset: 0, count: 1 });
    case "too much output":
      output(limits.outputBytes);
      return output(1);
    case "false progress":
      return line.post({ kind: "progress", run, bytes: 1 });
    case "false length":
      output(1);
      return done({ length: 2 });
    case "exit":
      console.error("last words");
      Deno.exit(3);
  }
}
