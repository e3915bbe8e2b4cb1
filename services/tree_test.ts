import assert from "node:assert/strict";
import { Qt, type RequestContext } from "../9p/mod.ts";
import { VolumeStore } from "../state/volume/mod.ts";
import { parseConfig } from "../node/config/mod.ts";
import { buildTree } from "./tree.ts";
import { loadUsers } from "../node/users/mod.ts";
import { SERVICE_KEYS } from "./declared.ts";

Deno.test("a volume that does not open is told of, and all else is served", async () => {
  const home = await Deno.makeTempDir({ prefix: "lux9-tree-" });
  try {
    for (const name of ["bad", "good", "listed"]) {
      Deno.mkdirSync(`${home}/volumes/${name}`, { recursive: true });
      await (await VolumeStore.open(`${home}/volumes/${name}`)).close();
      if (name !== "good") Deno.writeTextFileSync(`${home}/volumes/${name}/index.sqlite`, "x".repeat(5000));
    }
    const users = loadUsers({ users: {}, groups: {} });
    const config = parseConfig("mounts:\n  - { at: /listed, volume: listed }\n", "lux9.yaml", SERVICE_KEYS);
    const tree = await buildTree({ home, config, users });
    try {
      const call: RequestContext = { user: users.owner, signal: new AbortController().signal };
      const { server } = tree;
      const root = await server.attach("", call);
      const walk = async (...path: string[]) => {
        let at = root;
        for (const name of path) at = await server.walk(at, name, call);
        return at;
      };
      await walk("vol", "good");
      await assert.rejects(walk("vol", "bad"));
      const errors = await walk("log", "errors");
      const into = new Uint8Array(8192);
      const handle = await server.open!(errors, 0, call);
      const count = await server.read!(errors, handle, 0, into, call);
      const text = new TextDecoder().decode(into.subarray(0, Number(count)));
      assert.match(text, /volume bad.*The volume cannot be opened: index.sqlite is damaged/);
      assert.match(text, /volume listed.*The volume cannot be opened/);
    } finally {
      await tree.close();
    }
  } finally {
    await Deno.remove(home, { recursive: true });
  }
});

Deno.test("everything in a node's tree has a time", async () => {
  const startedSec = Math.floor(performance.timeOrigin / 1000);
  const home = await Deno.makeTempDir({ prefix: "lux9-tree-" });
  try {
    const users = loadUsers({ users: {}, groups: {} });
    const config = parseConfig(
      "mounts:\n  - { at: /deep/in/it, mem: {} }\n  - { at: /vol/other, mem: {} }\n",
      "lux9.yaml",
      SERVICE_KEYS,
    );
    const tree = await buildTree({ home, config, users });
    const call: RequestContext = { user: users.owner, signal: new AbortController().signal };
    const { server } = tree;
    const seen: string[] = [];
    const look = async (node: object, path: string): Promise<void> => {
      const { mtimeSec } = await server.getattr(node, undefined, call);
      assert.ok(mtimeSec >= startedSec, `${path} is of ${mtimeSec}`);
      seen.push(path);
      // What comes along with the program has times of its own.
      if ((server.qid(node).type & Qt.DIR) === 0 || path === "/translators") return;
      const handle = await server.open?.(node, 0, call);
      const entries = await server.list!(node, handle, 0, 1000, false, call);
      await server.close?.(node, handle, call);
      for (const { name } of entries) {
        await look(await server.walk(node, name, call), `${path === "/" ? "" : path}/${name}`);
      }
    };
    try {
      await look(await server.attach("", call), "/");
      await look(await server.walk(await server.attach("", call), "x", call), "/x");
    } finally {
      await tree.close();
    }
    for (const path of ["/deep/in/it", "/vol", "/snap", "/x", "/log/errors", "/sync"]) {
      assert.ok(seen.includes(path), `${path} is not among ${seen}`);
    }
  } finally {
    await Deno.remove(home, { recursive: true });
  }
});
