import assert from "node:assert/strict";
import { type FileServer, type RequestContext, S, type User } from "../9p/mod.ts";
import { Policy } from "../policies/mod.ts";
import { mem } from "../servers/mem/mod.ts";
import { Namespace } from "./mod.ts";

function callBy(name: string, standing: User["standing"] = "claimed"): RequestContext {
  return { user: { name, groups: new Set(), standing }, signal: new AbortController().signal };
}

Deno.test("ReadCheck: a user finds only the files that permission bits and policies let them read", async () => {
  const owner = callBy("owner", "owner");
  const namespace = new Namespace({ uid: "owner", gid: "owner" });
  await namespace.mount(mem({ mode: 0o777 }) as FileServer<object>, "/data", owner, { label: "mem" });
  const files = {
    "/data/public": S.IFREG | 0o644,
    "/data/private": S.IFREG | 0o600,
    "/data/denied": S.IFREG | 0o644,
    "/data/unlisted": S.IFDIR | 0o711,
    "/data/unlisted/file": S.IFREG | 0o644,
  };
  for (const [path, mode] of Object.entries(files)) {
    const at = path.lastIndexOf("/");
    const dir = await namespace.walkPath(path.slice(0, at), owner);
    await namespace.server.make!(dir, path.slice(at + 1), { mode, uid: "ann" }, owner);
  }
  namespace.enforce(
    new Policy([{
      effect: "deny",
      actions: ["read"],
      who: ["eve"],
      except: [],
      paths: ["/data/denied"],
      place: "p.yaml:1:1",
      isAgreed: false,
    }]),
  );

  async function foundBy(user: string): Promise<string[]> {
    const check = namespace.readCheck("/data", callBy(user));
    const found: string[] = [];
    for (const path of Object.keys(files)) if (await check.attr(path) !== "refused") found.push(path);
    return found;
  }

  assert.deepEqual(await foundBy("ann"), Object.keys(files));
  assert.deepEqual(await foundBy("bob"), ["/data/public", "/data/denied"]);
  assert.deepEqual(await foundBy("eve"), ["/data/public"]);
});
