import assert from "node:assert/strict";
import { lux9, ok } from "../support/lux9_command.ts";
import { ALICE, expect, get, put } from "./requests.ts";
import { HttpRig, type RigRequest } from "./rig.ts";

Deno.test("devices", async (t) => {
  await using rig = await HttpRig.start({
    data: "folder",
    httpOptions: ",behind-proxy,name=files.test:9443",
    yaml: `${ALICE}\nmesh: {listen: ["tcp!127.0.0.1!0"], discover: false}`,
  });
  const home = ["--home", rig.node.home];
  await ok("mesh", "init", "lab", "--name", "alpha", ...home);
  const call = async (status: number, route: string, init?: RigRequest) =>
    JSON.parse(await expect(status, rig.fetch(`/api/v1/${route}`, init)) || "{}");
  const code = async (by?: RigRequest) => {
    const { url } = await call(201, "devices", { ...by, json: { name: "phone" } });
    return { token: null, json: { token: url.replace("https://files.test:9443/#ticket=", "") } };
  };
  async function add(by?: RigRequest): Promise<RigRequest & { id: string }> {
    const ticket = await code(by);
    const response = await rig.fetch("/api/v1/session", ticket);
    await expect(200, response);
    await call(401, "session", ticket);
    const [cookie, id] = /^.*?=lux9_(\w{12})\w+/.exec(response.headers.get("set-cookie")!)!;
    return { id, token: null, headers: { cookie } };
  }
  await call(201, "mesh/invitations", { json: {} });
  const { invitations: unrelated } = await call(200, "mesh");

  const ways: Record<string, (phone: RigRequest & { id: string }) => Promise<void>> = {
    "the route": (phone) => call(204, `devices/${phone.id}`, { ...phone, method: "DELETE" }),
    async "the command"({ id }) {
      assert.match(
        (await lux9("token", "revoke", id, ...home)).err,
        /Ended its link .*Ended its invitation/s,
      );
    },
    async "the command while the node is stopped"({ id }) {
      await rig.node.stop("SIGKILL");
      assert.match((await lux9("token", "revoke", id, ...home)).err, /not cancelled yet/);
      await rig.restart();
    },
  };
  for (const [way, revoke] of Object.entries(ways)) {
    await t.step(`revoking by ${way} ends links, sign-ins, streams and invitations`, async () => {
      const phone = await add();
      const tablet = await add(phone);
      const unused = await code(phone);
      const path = `/data/${phone.id}`;
      await expect(201, put(rig, path, "photo", phone));
      const { url } = await call(201, "links", { ...phone, json: { path } });
      await expect(200, rig.fetch(url));
      await call(201, "mesh/invitations", { ...tablet, json: {} });
      const { devices } = await call(200, "devices", phone);
      assert.equal(devices.find((one: { isCurrent: boolean }) => one.isCurrent).dependents.length, 4);
      const stream = (await rig.fetch("/api/v1/events", tablet)).text().catch((thrown) => thrown.name);
      await revoke(phone);
      for (const ended of [phone, tablet, unused]) await call(401, "session", ended);
      await expect(404, rig.fetch(url));
      assert.notEqual(await stream, "TimeoutError");
      assert.deepEqual((await call(200, "mesh")).invitations, unrelated);
      assert.equal(await get(rig, path), "photo");
    });
  }

  await t.step("other users and scoped devices neither see nor revoke the owner's", async () => {
    const { id } = await add();
    for (const grant of [{ user: "alice" }, { scopes: ["/data:read"] }]) {
      const token = await rig.newToken(grant);
      const other = await add({ token });
      assert.equal((await call(200, "session", other)).isOwner, false);
      assert.equal((await call(200, "devices", { token })).devices.length, 2);
      await call(404, `devices/${id}`, { ...other, method: "DELETE" });
    }
  });

  await t.step("any request renews a session of 0.3.0, and revoking it warns of its old links", async () => {
    const expires = new Date(Date.now() + 3_600_000).toISOString();
    const { token, text } = await rig.tokens.create({ kind: "session", expires });
    await call(200, "links", { token: text });
    assert.ok(Date.parse(rig.tokens.get(token.id)!.expires!) > Date.now() + 6 * 86_400_000);
    await ok("share-link", "/data", ...home);
    assert.match((await lux9("token", "revoke", token.id, ...home)).err, /still work/);
  });

  await t.step("revoking a browser names the token that it still knows", async () => {
    const { token, text } = await rig.tokens.create({ kind: "token", name: "pasted" });
    await call(200, "session", { method: "POST", token: text });
    const { id } = rig.tokens.list().find(({ parent }) => parent === token.id)!;
    const scanned = await add({ token: text });
    const devices: { id: string; signInToken?: string }[] = (await call(200, "devices")).devices;
    assert.deepEqual(devices.filter((one) => one.signInToken === token.id).map((one) => one.id), [id]);
    const { err } = await lux9("token", "revoke", id, scanned.id, ...home);
    assert.match(err, new RegExp(`${id} .*still works.*lux9 token revoke ${token.id}`));
    assert.ok(!err.includes(scanned.id));
  });

  await t.step("a link whose folder was renamed is listed as broken", async () => {
    await expect(201, put(rig, "/data/trip/a", ""));
    await call(201, "links", { json: { path: "/data/trip" } });
    const isMissing = async () => (await call(200, "links?path=/data/trip")).links[0].isMissing;
    assert.equal(await isMissing(), undefined);
    await ok("mv", "/data/trip", "/data/rome", ...home);
    assert.equal(await isMissing(), true);
    assert.match((await lux9("share-link", "ls", ...home)).err, /broken: .data.trip/);
  });
});
