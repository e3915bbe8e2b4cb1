import assert from "node:assert/strict";
import { ACCESS_XATTR } from "../9p/interface/mod.ts";
import { type FileServer, O, Principals, type RequestContext, S, type User } from "../9p/mod.ts";
import { ACCESS_ACL } from "../lib/rights/mod.ts";
import { Fixture } from "../servers/host/testing/fixture.ts";
import { Namespace } from "./mod.ts";

const TAGS: Record<string, number[]> = { u: [0x01, 0x02], g: [0x04, 0x08], m: [0x10], o: [0x20] };
const principals = new Principals(
  [["robert", 2003], ["bob", 2003], ["carl", 2005]],
  [["staff", Deno.gid()!], ["guests", 3001]],
);
const OWNER = callBy("owner", [], "owner");
const BOB = callBy("bob", ["staff"]);
const CARL = callBy("carl", ["staff"]);
const REFUSED = { code: "EACCES" };

function callBy(name: string, groups: string[], standing: User["standing"] = "claimed"): RequestContext {
  return { user: { name, groups: new Set(groups), standing }, signal: new AbortController().signal };
}

/** Encodes entries such as `u::6 u:2003:0 g::4 m::4 o::4`. */
function aclOf(text: string): Uint8Array {
  const words = text.split(" ").flatMap((entry) => {
    const [kind, id, permissions] = entry.split(":");
    return [TAGS[kind][id ? 1 : 0] | Number(permissions) << 16, Number(id)];
  });
  return new Uint8Array(Uint32Array.of(2, ...words).buffer);
}

Deno.test("a served folder refuses what its ACLs refuse", async (t) => {
  using folder = new Fixture({ principals });
  Deno.chmodSync(folder.served, 0o777);
  let aclReads = 0;
  const counting: typeof folder.server = {
    ...folder.server,
    getxattr: (...args) => (aclReads++, folder.server.getxattr(...args)),
  };
  const namespace = new Namespace({ uid: "owner", gid: "owner" });
  await namespace.mount(counting as FileServer<object>, "/srv", OWNER, { label: "srv", aclIds: principals });
  const server = namespace.server as Required<typeof namespace.server>;
  const at = (path: string) => namespace.walkPath(path, OWNER);
  const open = async (path: string, flags: number, call: RequestContext) => {
    let node = await server.attach("", call);
    for (const name of path.slice(1).split("/")) node = await server.walk(node, name, call);
    await server.close(node, await server.open(node, flags, call), call);
  };
  const acls = {
    "masked": "u::6 u:2003:6 g::0 m::6 o::0",
    "denied": "u::6 u:2003:0 g::6 m::6 o::4",
    "groups": "u::6 g::4 g:3001:2 m::6 o::6",
    "closed/": "u::7 u:2003:0 g::7 m::7 o::7",
    "fixed/": "u::7 u:2003:7 g::5 m::7 o::0",
  };
  for (const [name, acl] of Object.entries(acls)) {
    if (name.endsWith("/")) Deno.mkdirSync(folder.at(name));
    Deno.writeTextFileSync(folder.at(name.replace("/", "/file")), "text");
    await server.setxattr(await at(`/srv/${name}`), ACCESS_ACL, aclOf(acl), 0, OWNER);
  }

  await t.step("the owner's requests read no ACL, and stat shows the real mode", async () => {
    await open("/srv/closed/file", O.RDWR, OWNER);
    assert.equal(aclReads, 0);
    assert.equal((await server.getattr(await at("/srv/masked"), undefined, CARL)).mode, S.IFREG | 0o660);
  });

  await t.step("the mask is not the group's access", async () => {
    const file = await at("/srv/masked");
    await open("/srv/masked", O.RDWR, BOB);
    await assert.rejects(open("/srv/masked", O.RDONLY, CARL), /carl needs r permission.*its ACL/);
    await assert.rejects(open("/srv/masked", O.WRONLY, CARL), REFUSED);
    await assert.rejects(async () => await server.setattr(file, { size: 0 }, undefined, CARL), REFUSED);
    await assert.rejects(async () => await server.getxattr(file, "user.a", CARL), REFUSED);
    await assert.rejects(async () => await server.link(file, await at("/srv"), "l", CARL), { code: "EPERM" });
    assert.equal(new TextDecoder().decode(await server.getxattr(file, ACCESS_XATTR, CARL)), "0");
    assert.equal(await namespace.readCheck("/srv", CARL).attr("/srv/masked"), "refused");
  });

  await t.step("a named user is shut out, also through a bind", async () => {
    await namespace.bind("/srv", "/bound", OWNER, { label: "bound" });
    for (const path of ["/srv/denied", "/bound/denied"]) {
      await assert.rejects(open(path, O.RDONLY, BOB), REFUSED);
      await open(path, O.RDWR, CARL);
      await open(path, O.RDONLY, callBy("eve", []));
    }
  });

  await t.step("one group must grant the whole request, and its members do not count as others", async () => {
    const both = callBy("carl", ["staff", "guests"]);
    await open("/srv/groups", O.RDONLY, both);
    await open("/srv/groups", O.WRONLY, both);
    await assert.rejects(open("/srv/groups", O.RDWR, both), REFUSED);
    await assert.rejects(open("/srv/groups", O.RDONLY, callBy("eve", ["guests"])), REFUSED);
  });

  await t.step("directories", async () => {
    await open("/srv/closed", O.RDONLY, CARL);
    await assert.rejects(open("/srv/closed", O.RDONLY, BOB), REFUSED);
    await assert.rejects(open("/srv/closed/file", O.RDONLY, BOB), REFUSED);
    const dir = await at("/srv/fixed");
    const file = await at("/srv/fixed/file");
    const top = await at("/srv");
    for (
      const change of [
        () => server.make(dir, "new", { mode: S.IFDIR | 0o755, uid: "carl" }, CARL),
        () => server.remove(file, CARL),
        () => server.rename(file, top, "moved", false, CARL),
      ]
    ) await assert.rejects(async () => await change(), REFUSED);
    await server.remove(file, BOB);
  });
});
