import assert from "node:assert/strict";
import { dirname } from "node:path";
import { place } from "./testing/place.ts";
import { checkGrants } from "./grants.ts";
import { GRANTS, type Grants, LIMITS } from "./schema.ts";

Deno.test("a grant that would undo the isolation is refused with its reason", async () => {
  using here = place();
  const { root, options: { home } } = here;
  for (const folder of ["shared", "other", "home/data"]) Deno.mkdirSync(`${root}/${folder}`);
  Deno.symlinkSync(home, `${root}/alias`);
  Deno.symlinkSync("../other", `${root}/shared/link`);
  Deno.symlinkSync("shared/link", `${root}/indirect`);
  Deno.writeTextFileSync(`${root}/other/lux9.yaml`, "");
  Deno.symlinkSync(`${root}/other/lux9.yaml`, `${home}/lux9.yaml`);
  const refused: [Grants, RegExp][] = [
    [{ read: [root] }, /contains the node's data directory/],
    [{ read: ["/"] }, /contains the node's data directory/],
    [{ write: [`${root}/alias`] }, /contains the node's data directory/],
    [{ read: [`${root}/alias/servers/test`] }, /node's own files/],
    [{ read: [`${root}/missing`] }, /No such file/],
    [{ write: [`${root}/shared`], read: [`${root}/shared/link`] }, /could point anywhere/],
    [{ write: [`${root}/shared`], read: [`${root}/indirect`] }, /could point anywhere/],
    [{ write: [`${root}/other`] }, /the node runs or obeys .*lux9.yaml/],
    [{ write: [dirname(import.meta.dirname!)] }, /runs or obeys/],
    [{ write: ["/usr"] }, /the system runs/],
    [{ write: ["/etc/passwd"] }, /the system runs/],
    [{ read: ["/dev"] }, /one by one/],
    [{ read: ["/proc"] }, /other processes/],
    [{ write: ["/proc/sys"] }, /controls the kernel/],
    [{ devices: ["/dev"] }, /no device/],
    [{ listen: ["localhost:80"] }, /IP address/],
  ];
  for (const [grants, reason] of refused) {
    await assert.rejects(checkGrants(grants, home, ["servers"]), reason, JSON.stringify(grants));
  }
  const fine = { read: ["/etc/passwd", `${root}/indirect`], write: [`${home}/data`], devices: ["/dev/full"] };
  await assert.rejects(checkGrants(fine, home), /node's own files/);
  assert.deepEqual(
    (await checkGrants(fine, home, ["servers"])).map(({ path }) => path),
    ["/etc/passwd", `${root}/other`, `${home}/data`, "/dev/full"],
  );
});

Deno.test("addresses and limits have one form", () => {
  assert.ok(GRANTS.safeParse({ connect: ["example.org:443", "*:443", "[::1]:80", "10.0.0.1:1"] }).success);
  for (const address of ["example.org", "a:0", "a:65536", "::1:80", "*.example.org:1", "a,b:1", "/run/9p"]) {
    assert.ok(!GRANTS.safeParse({ connect: [address] }).success, address);
  }
  assert.ok(LIMITS.safeParse({ memory: "1.5G", processes: 20, cpu: 50 }).success);
  for (const limits of [{ memory: "12" }, { memory: "0M" }, { cpu: 0 }, { processes: 1.5 }]) {
    assert.ok(!LIMITS.safeParse(limits).success, JSON.stringify(limits));
  }
});
