/** Starts the three nodes and the two meters, with the commands that a person would type. */
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Tree } from "../../../9p/mod.ts";
import { Meter } from "../meter.ts";

const FOLDER = fileURLToPath(new URL(".", import.meta.url)).slice(0, -1);
const LUX9 = fileURLToPath(new URL("../../../lux9", import.meta.url));
const WAIT_MS = 120_000;

export interface GridNode {
  readonly name: string;
  readonly home: string;
  readonly tree: Tree;
  lux9(...words: string[]): Promise<string>;
  write(path: string, text: string): Promise<unknown>;
}

export interface Station extends GridNode {
  readonly meter: Meter;
}

/** Disposing of `stack` stops everything, and removes the homes. */
export async function startGrid(
  stack: AsyncDisposableStack,
): Promise<[control: GridNode, north: Station, south: Station]> {
  const folder = await Deno.makeTempDir({ prefix: "lux9-grid-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));

  async function startNode(
    name: string,
    template: string,
    port: number,
    ...options: string[]
  ): Promise<GridNode> {
    const home = `${folder}/${name}`;
    const words: Record<string, unknown> = { $FOLDER: FOLDER, $NAME: name, $PORT: port };
    const yaml = await Deno.readTextFile(`${FOLDER}/${template}`);
    await Deno.mkdir(home);
    await Deno.writeTextFile(`${home}/lux9.yaml`, yaml.replace(/\$[A-Z]+/g, (word) => String(words[word])));
    const lux9 = (...words: string[]) => run(["--home", home, ...words]);
    stack.defer(() => lux9("down").then(() => {}, () => {}));
    await lux9("up", "--detach", ...options);
    const tree = stack.use(
      await Tree.dial({ net: "unix", path: `${home}/run/9p` }, { uname: "", nUname: Deno.uid()! }),
    );
    return {
      name,
      home,
      tree,
      lux9,
      write: (path, text) => tree.writeFile(path, new TextEncoder().encode(text)),
    };
  }

  const control = await startNode("control", "control.yaml", 0, "--http", "127.0.0.1:0");
  await control.tree.mkdir("/grid/readings");
  await control.write("/grid/power.svg.fn", await Deno.readTextFile(`${FOLDER}/power.svg.fn`));
  await control.lux9("mesh", "init", "grid", "--name", "control");
  await control.lux9("share", "grid");
  const invitation = (await control.lux9("invite", "--uses", "2")).trim();

  async function startStation(name: string): Promise<Station> {
    const meter = new Meter();
    const server = await meter.listen(0);
    stack.defer(() => void server.close());
    const { port } = server.address() as { port: number };
    const node = await startNode(name, "station.yaml", port, "--join", invitation, "--name", name);
    await node.tree.mkdir("/queue/events");
    await node.write("/kv/keys/limit", "5000\n");
    return { ...node, meter };
  }

  return [control, await startStation("north"), await startStation("south")];
}

/** Waits until a condition holds. One that throws does not hold yet. */
export async function until(description: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  let cause: unknown;
  for (const endMs = performance.now() + WAIT_MS; performance.now() < endMs; await sleep(100)) {
    try {
      if (await holds()) return;
    } catch (thrown) {
      cause = thrown;
    }
  }
  throw new Error(`Not within ${WAIT_MS / 1000} s: ${description}`, { cause });
}

async function run(args: string[]): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(LUX9, { args, stdin: "null" }).output();
  if (!success) throw new Error(`lux9 ${args.join(" ")}: ${new TextDecoder().decode(stderr)}`);
  return new TextDecoder().decode(stdout);
}
