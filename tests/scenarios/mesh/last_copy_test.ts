/** A server with all contents and a laptop that fetches them on demand: what the status says, and which commands ask first. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { until } from "../../support/slowness.ts";
import { inFolder, lux9, ok } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";

const YAML = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false, relay: false}\n';

Deno.test("the last contents of a shared volume go only with --yes, and a copy changes between whole and on demand", async () => {
  await inFolder(async (folder) => {
    await using server = await TestNode.start({ yaml: YAML, data: "volume" });
    await using laptop = await TestNode.start({ yaml: YAML, data: "volume" });
    const on = ({ home }: TestNode, ...words: string[]) => ok(...words, "--home", home);
    const says = (node: TestNode, text: RegExp) =>
      until(`the status says ${text}`, async () => text.test(await on(node, "mesh", "status")), 20_000);
    const packBytes = async (node: TestNode) =>
      JSON.parse(await on(node, "volume", "info", "photos", "--json")).packBytes;
    const photo = randomBytes(3_000_000);
    await Deno.writeFile(`${folder}/photo`, photo);
    await on(server, "mesh", "init", "lab", "--name", "server");
    await on(laptop, "join", (await on(server, "invite")).trim(), "--name", "laptop");
    await on(server, "volume", "create", "photos");
    await on(server, "put", `${folder}/photo`, "/vol/photos/");
    await on(server, "share", "photos");
    await says(server, /no other node has a replica/);

    // The copy cannot get its place while lux9.yaml is broken.
    await says(laptop, /subscribe photos/);
    await Deno.writeTextFile(`${laptop.home}/lux9.yaml`, "[");
    const subscribed = on(laptop, "subscribe", "photos", "--contents", "on-demand", "--at", "/photos");
    await says(laptop, /arriving.*lux9\.yaml/);
    await Deno.writeTextFile(`${laptop.home}/lux9.yaml`, YAML);
    await subscribed;
    assert.match(await Deno.readTextFile(`${laptop.home}/lux9.yaml`), /\/photos/);

    await says(laptop, /equal, all contents are on server/);
    const refusals = await Promise.all([
      lux9("unsubscribe", "photos", "--drop", "--home", server.home),
      lux9("subscribe", "photos", "--contents", "on-demand", "--home", server.home),
    ]);
    for (const { code, err } of refusals) {
      assert.equal(code, 2);
      assert.match(err, /laptop lacks the contents of 1 file \(3\.0 MB\).*last contents.*--yes/);
    }

    await on(laptop, "subscribe", "photos", "--contents", "whole");
    await on(server, "subscribe", "photos", "--contents", "on-demand");
    assert.ok(await packBytes(server) < 100_000);
    await on(server, "volume", "verify", "photos");
    assert.equal((await lux9("unsubscribe", "photos", "--drop", "--home", laptop.home)).code, 2);
    await on(server, "get", "/vol/photos/photo", `${folder}/fetched`);
    assert.ok(photo.equals(await Deno.readFile(`${folder}/fetched`)));
    await on(laptop, "unsubscribe", "photos", "--drop");

    await on(server, "subscribe", "photos", "--contents", "on-demand", "--yes");
    await says(server, /contents of 1 file \(3\.0 MB\) are not here, no connected node has all contents/);
    for (const command of ["unsubscribe", "unshare"]) {
      const { err } = await lux9(command, "photos", "--home", server.home);
      assert.match(err, /contents of 1 file \(3\.0 MB\) are not here, and cannot be read/);
      if (command === "unsubscribe") await on(server, "subscribe", "photos");
    }

    await on(laptop, "put", `${folder}/photo`, "/data/");
    await on(server, "share", "data", "--read-only");
    await says(laptop, /subscribe data/);
    assert.match(
      (await lux9("subscribe", "data", "--merge", "--home", laptop.home)).err,
      /may only read data/,
    );
    assert.match(await on(laptop, "ls", "/data"), /photo/);
  });
});
