import assert from "node:assert/strict";
import { type FileServer, Tree } from "../../../9p/mod.ts";
import { served } from "../../../9p/client/testing/served.ts";
import { parseWatchReport, parseWatchRequest, WatchClient } from "../../../9p/watches/mod.ts";
import { parseConfig } from "../../../node/config/mod.ts";
import { remote } from "../../../servers/remote/mod.ts";
import { buildTree } from "../../../services/tree.ts";
import { until } from "../../../tests/support/slowness.ts";
import { Exports } from "../exports/exports.ts";
import { users } from "../mounts/testing/nodes.ts";

Deno.test("/log/watch tells another node of its exports, and of no other name", async () => {
  await using stack = new AsyncDisposableStack();
  const top = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  for (const dir of ["home", "disk/open/sub", "disk/closed"]) {
    await Deno.mkdir(`${top}/${dir}`, { recursive: true });
  }
  await Deno.writeTextFile(`${top}/disk/open/old`, "");
  const config = parseConfig(
    `mounts: [{at: /disk, host: ${top}/disk}]\nexport: [{path: /disk/open, to: [beta]}]`,
  );
  const tree = await buildTree({ home: `${top}/home`, config, users });
  stack.defer(() => tree.close());
  const exports = new Exports(config.export!);
  const beta = exports.user("beta");
  const service = stack.use(
    await served(
      tree.server,
      { principals: users.principals },
      (uname) => uname === "owner" ? users.owner : beta,
    ),
  );
  const owner = stack.use(await Tree.dial(service.address, { uname: "owner" }));
  const { server } = stack.use(remote(service.address));
  const heard: string[] = [];
  const client = new WatchClient(server as FileServer<object>, beta, (reports) => {
    for (const one of reports) heard.push(`${one.id} ${one.kind}${"name" in one ? ` ${one.name}` : ""}`);
  });
  stack.defer(() => client.close());
  const hears = (...lines: string[]) =>
    until(lines.join(), () => lines.every((line) => heard.includes(line)));

  await owner.writeFile(
    "/policies/deny.yaml",
    "rules: [{deny: all, who: everyone, path: /disk/open/secret.env}]",
  );
  await owner.writeFile("/disk/open/secret.env", "");
  ["/disk/open", "/disk/open/sub", "/disk", "/disk/closed", "/disk/absent", "/log"].forEach((path, id) =>
    client.watch(id, path)
  );
  await hears("0 entry old", "0 listed", "1 listed", "2 ended", "3 ended", "4 ended", "5 ended");

  await Deno.writeTextFile(`${top}/disk/closed/secret`, "");
  await Deno.writeTextFile(`${top}/disk/open/secret.env`, "denied by a rule");
  await Deno.writeTextFile(`${top}/disk/open/sub/program`, "");
  await owner.writeFile("/disk/open/client", "");
  await hears("1 change program", "0 change client");

  // inotify goes on watching a directory that has left the export.
  await Deno.rename(`${top}/disk/open/sub`, `${top}/disk/closed/sub`);
  await Deno.writeTextFile(`${top}/disk/closed/sub/secret`, "");
  await hears("0 change sub", "1 ended");

  exports.set([]);
  await Deno.writeTextFile(`${top}/disk/open/secret`, "");
  await hears("0 ended");
  assert.deepEqual(heard.filter((line) => /secret|closed/.test(line)), []);
});

Deno.test("the lines of /log/watch take only clean paths and names", () => {
  for (const path of ["data", "/a/../b", "/a//b", "/a/", 3]) {
    assert.throws(() => parseWatchRequest(JSON.stringify({ id: 1, path })), { code: "EINVAL" });
  }
  assert.throws(() => parseWatchRequest("null"), { code: "EINVAL" });
  for (const name of ["", ".", "..", "a/b", "a\0"]) {
    assert.throws(() => parseWatchReport(JSON.stringify({ id: 1, kind: "change", name })), {
      code: "EPROTO",
    });
  }
});
