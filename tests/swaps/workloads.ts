/** The servers of the soak, each with a client that works on it and knows what was acknowledged. */
import assert from "node:assert/strict";
import { O, type RemoteFile, type Tree, writeAll } from "../../9p/mod.ts";
import { counterSource } from "../../services/hosting/swap/testing/counter.ts";
import { which } from "../interop/command.ts";

export interface Workload {
  /** The server's entry in lux9.yaml. It is mounted at /NAME. */
  readonly entry: object;
  /** The source of its next version. Absent: it is swapped for its present one. */
  next?(): object;
  /** Its state is in memory, so only swaps keep it. */
  readonly isVolatile?: boolean;
  /** One piece of work. After it has thrown, it is called again with fresh files. */
  work(tree: Tree): Promise<void>;
  /** Throws if an acknowledged write is lost, or any was done twice. */
  check(tree: Tree): Promise<void>;
}

const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
const bytes = (text: string) => new TextEncoder().encode(text);

export function workloads(folder: string): Record<string, Workload> {
  const diod = which("diod");
  return {
    memory: counter(folder, "memory", false),
    disk: counter(folder, "disk", true),
    kv: keys(),
    queue: messages(),
    ...diod && { diod: exported(folder, diod) },
  };
}

/** Writes through one file that stays open, and reads large ones, which go by pages. */
function counter(folder: string, name: string, isDurable: boolean): Workload {
  let versions = 0;
  let sent = 0;
  let acknowledged = 0;
  const add = new KeptOpen(`/${name}/add`, O.WRONLY);
  function next(): object {
    const module = `${folder}/${name}.ts`;
    Deno.writeTextFileSync(module, counterSource(`${++versions}`, { isDurable }));
    return { module };
  }
  async function check(tree: Tree): Promise<void> {
    const count = Number(text(await tree.readFile(`/${name}/count`)));
    assert.ok(
      acknowledged <= count && count <= sent,
      `${name} counts ${count} of ${acknowledged} to ${sent} writes`,
    );
    acknowledged = sent = count;
  }
  return {
    entry: { ...next(), spare: isDurable },
    next,
    isVolatile: !isDurable,
    check,
    async work(tree) {
      await add.use(tree, (file) => (sent++, file.write(0, new Uint8Array(1))));
      acknowledged++;
      await check(tree);
      if (sent % 16 !== 0) return;
      const large = await tree.readFile(`/${name}/large`);
      assert.deepEqual([large.length, large[0], large.at(-1)], [2 << 20, sent % 256, sent % 256]);
    },
  };
}

/** Writes each value in two pieces, so that swaps meet drafts. */
function keys(): Workload {
  let written = 0;
  /** The values that each key may have. */
  const possible = new Map<string, string[]>();
  return {
    entry: { builtin: "kv" },
    async work(tree) {
      const value = `${++written} and more`;
      const path = `/kv/keys/${written % 50}`;
      possible.get(path)?.push(value);
      await using file = await tree.open(path, O.WRONLY | O.TRUNC).catch(() =>
        tree.create(path, 0o644, O.WRONLY)
      );
      await file.write(0, bytes(value.slice(0, 3)));
      await file.write(3, bytes(value.slice(3)));
      await file.close();
      possible.set(path, [value]);
    },
    async check(tree) {
      for (const [path, values] of possible) {
        const value = text(await tree.readFile(path));
        assert.ok(values.includes(value), `${path} is "${value}", not ${values.join(" or ")}`);
      }
    },
  };
}

/** The read is sent first, so that swaps meet it waiting. */
function messages(): Workload {
  let sent = 0;
  let isMade = false;
  const missing = new Set<string>();
  const reader = new KeptOpen("/queue/jobs/receive", O.RDONLY);
  const offsets = new WeakMap<RemoteFile, number>();
  const arrived = (data: Uint8Array) => text(data).split("\n").forEach((line) => missing.delete(line));
  return {
    entry: { builtin: "queue", options: { attempts: 1_000_000 } },
    async work(tree) {
      if (!isMade) await tree.mkdir("/queue/jobs");
      isMade = true;
      const message = `${++sent}`;
      await reader.use(tree, async (file) => {
        const read = async () => {
          const data = await file.readBytes(offsets.get(file) ?? 0, 100);
          offsets.set(file, (offsets.get(file) ?? 0) + data.length);
          return data;
        };
        const reading = read();
        reading.catch(() => {});
        await tree.writeFile("/queue/jobs/send", `${message}\n`);
        missing.add(message);
        arrived(await reading);
      });
    },
    async check(tree) {
      await reader.close();
      arrived(await tree.readFile("/queue/jobs/drain"));
      assert.deepEqual([...missing], [], "acknowledged messages never arrived");
    },
  };
}

/** A program in C. Blocks are written in place, which can be repeated after a crash. */
function exported(folder: string, diod: string): Workload {
  const files = `${folder}/files`;
  Deno.mkdirSync(files);
  Deno.writeTextFileSync(`${files}/file`, "");
  let acknowledged = 0;
  const file = new KeptOpen("/diod/file", O.WRONLY);
  return {
    entry: {
      exec: [diod, "-f", "-n", "-c", "/dev/null", "--rfdno", "0", "--wfdno", "1", "-e", files],
      plainFiles: true,
      aname: files,
      grants: { write: [files] },
    },
    async work(tree) {
      await file.use(tree, (file) => writeAll(file, acknowledged, Uint8Array.of(1 + acknowledged % 255)));
      acknowledged++;
    },
    async check(tree) {
      const data = await tree.readFile("/diod/file");
      assert.ok(
        data.length >= acknowledged && data.every((byte, at) => byte === 1 + at % 255),
        "diod lost a write",
      );
    },
  };
}

/** A file that stays open until an error, as a program would keep it. */
class KeptOpen {
  #file: RemoteFile | undefined;

  constructor(readonly path: string, readonly flags: number) {}

  async use(tree: Tree, act: (file: RemoteFile) => Promise<unknown>): Promise<void> {
    try {
      await act(this.#file ??= await tree.open(this.path, this.flags));
    } catch (thrown) {
      await this.close();
      throw thrown;
    }
  }

  async close(): Promise<void> {
    await this.#file?.close().catch(() => {});
    this.#file = undefined;
  }
}
