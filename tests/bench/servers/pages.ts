/** Reads and writes of 1 MiB by a C client on the loopback: an isolated server with pages and without, and the same server in the node. */
import { join } from "node:path";
import { PAGE_BYTES } from "../../../lib/pages/page.ts";
import { buildLoad9p, load9p, type TreeAddress } from "../load9p.ts";
import { median } from "../report.ts";
import { startNode, type Subject } from "../subjects.ts";
import type { Row } from "./row.ts";

const FILE_BYTES = 64 * PAGE_BYTES;
const LARGE = ["-m", `${PAGE_BYTES + 24}`, "-f", "file"];
const SECONDS = 0.5;

export async function measure({ rounds }: { readonly rounds: number }): Promise<Row[]> {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(
    await Deno.makeTempDir({ prefix: "lux9-bench-" }),
    (made) => Deno.remove(made, { recursive: true }),
  );
  const program = await buildLoad9p(folder);
  const start = async (name: string, pages: string) =>
    stack.adopt(await nodeIn(folder, name, pages), (node) => node.stop());
  const paged = await start("paged", "1");
  const plain = await start("plain", "0");
  const rows: Row[] = [];
  for (const server of ["mem", "host"]) {
    const at = (node: Subject, aname: string): TreeAddress => ({ ...node.place("host"), aname });
    const places = [
      at(paged, `/isolated-${server}`),
      at(plain, `/isolated-${server}`),
      at(paged, `/${server}`),
    ];
    for (const place of places) await load9p(program, place, [...LARGE, "-o", "put", "-s", `${FILE_BYTES}`]);
    for (const op of ["read", "write"]) {
      for (const depth of [1, 4]) {
        const args = [...LARGE, "-o", op, "-s", `${PAGE_BYTES}`, "-d", `${depth}`, "-t", `${SECONDS}`];
        const figures: number[][] = places.map(() => []);
        // The first round warms up.
        for (let round = 0; round <= rounds; round++) {
          for (const [i, place] of places.entries()) {
            figures[i].push((await load9p(program, place, args)).megabytesPerSecond);
          }
        }
        const [pages, socket, inNode] = figures.map((all) => median(all.slice(1)));
        const isMet = pages >= 2 * socket && pages >= 0.7 * inNode;
        const times = (other: number) => `${other.toFixed(0)} MB/s (${(pages / other).toFixed(2)}×)`;
        rows.push({
          what: `1 MiB ${op}s of an isolated \`${server}\` by pages, ${depth} in flight`,
          lux9: `${pages.toFixed(0)} MB/s`,
          beside: `by the socket: ${times(socket)}; in the node: ${times(inNode)}`,
          target: op === "read" ? { text: "≥ 2× the socket, ≥ 0.7× in the node", isMet } : undefined,
        });
      }
    }
  }
  return rows;
}

async function nodeIn(folder: string, name: string, pages: string): Promise<Subject> {
  const files = join(folder, "files");
  await Deno.mkdir(files, { recursive: true });
  const mounts = [
    { at: "/mem", mem: {} },
    { at: "/host", host: files },
    { at: "/isolated-mem", mem: {}, isolated: true },
    { at: "/isolated-host", host: files, isolated: true },
  ];
  Deno.env.set("LUX9_PAGES", pages);
  try {
    return await startNode(join(folder, name), JSON.stringify({ mounts }), () => "/isolated-host");
  } finally {
    Deno.env.delete("LUX9_PAGES");
  }
}
