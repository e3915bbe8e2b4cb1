/** The input from the machine and its other programs: mounts, ACLs, proxies, git, and the other end of deploy's tunnel. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Channels } from "../../../cli/deploy/channels.ts";
import { v9fsOf } from "../../../cli/base/paths/in_mount.ts";
import { conflictRef, newlyPacked } from "../../../lib/git_refs.ts";
import {
  exemptionsOf,
  isExempt,
  nameOfProxy,
  parseProxy,
  proxyOfEnvironment,
} from "../../../lib/io/proxy_settings.ts";
import { ACCESS_ACL, aclForFormerOwner, aclGrantsFor, modeAfterChange } from "../../../lib/rights/mod.ts";
import { parseHttpListen } from "../../../node/config/schema/http_listen.ts";
import { parseMountinfo } from "../../../servers/host/mounts/mount_table.ts";
import { undoesEdit } from "../../../services/folders/sync/tree/undoes_edit.ts";
import { ACL } from "./backups.ts";
import { ofBytes, ofText, type Parser } from "./parsers.ts";

export const MACHINE: Readonly<Record<string, Parser>> = {
  "URLs of proxies": ofText(
    (text) => {
      proxyOfEnvironment("https:", { get: (name) => name === "https_proxy" ? text : undefined });
      const proxy = parseProxy(text, "proxy");
      if (typeof proxy !== "string") throw proxy;
      assert.equal(parseProxy(proxy, "proxy"), proxy);
      assert.equal(new URL(`http://${nameOfProxy(proxy)}`).hostname, new URL(proxy).hostname);
    },
    "http://ann:p@ss%40é@proxy.invalid:3128/",
    "socks5h://a:b@10.0.0.1:1080",
    "HTTPS://[::1]:1",
  ),
  "exceptions from proxies": ofText((text) => {
    const entries = exemptionsOf([text, "last.invalid,192.0.2.0/24,2001:db8::/32"]);
    for (const host of ["a.last.invalid", "192.0.2.1", "[2001:db8::1]"]) assert.ok(isExempt(host, entries));
  }, "a.invalid., .b.invalid,10.0.0.0/8,::ffff:1.2.3.4/128,fe80::1,c:80"),
  "HTTP listeners": ofText((text) => {
    const { proxyPort = 1 } = parseHttpListen(text);
    assert.ok(proxyPort >= 1 && proxyPort <= 65_535);
  }, "127.0.0.1:8080 behind-proxy name=a.invalid:8443 path=/files"),
  "tables of mounts": ofBytes((bytes) => {
    for (const mount of parseMountinfo(bytes)) assert.match(v9fsOf(mount, `${bytes}`)?.aname ?? "/", /^\//);
  }, Buffer.from("36 35 0:9 /a\\040b /mnt/é\\011 rw shared:1 - 9p /run/9p rw,trans=unix,aname=/data\n")),
  "ACLs": ofBytes((acl) => {
    const rights = { mode: 0o750, gid: 2, xattrs: new Map([[ACCESS_ACL, acl]]) };
    for (const uid of [1000, 1001]) {
      assert.ok(aclGrantsFor(acl, rights, { uid, gids: [2] }).every((bits) => (bits & ~5) === 0));
    }
    assert.equal(modeAfterChange(rights, 0o700) & 7, 0);
    assert.deepEqual(
      aclGrantsFor(aclForFormerOwner(rights, 7)!, { mode: 0o770, gid: 2 }, { uid: 7, gids: [] }),
      [7],
    );
  }, ACL),
  "git's packed-refs": ofBytes((bytes) => {
    for (const [ref, id] of newlyPacked(new Uint8Array(), bytes)) {
      assert.match(conflictRef(ref, id), /^refs\/(heads|tags)(\/[^./\0][^/\0]*)+$/);
    }
  }, Buffer.from(`# pack-refs\n${"a".repeat(40)} refs/heads/a/b\n${"b".repeat(40)} refs/tags/v1.0\n^c\n`)),
  "texts that undo an edit": ofText((text) => {
    assert.equal(undoesEdit("one two", text, text), false);
    assert.equal(undoesEdit(text, `${text} a new end`, `${text} `), true);
  }, "one two,\nthree é 4"),
  "frames of deploy's tunnel": ofText(async (text) => {
    const served: Promise<unknown>[] = [];
    const pieces = ReadableStream.from(text.match(/[^]{1,7}/g) ?? []);
    const channels = new Channels(pieces, new WritableStream(), 1, async (_, { readable }) => {
      served.push(readable.pipeTo(new WritableStream()).catch(() => {}));
      await served.at(-1);
    });
    await channels.ended;
    await Promise.all(served);
  }, "open 2 e30=\nopen 4 \ndata 2 AQID\nend 2 \ndata 4 AQID\n"),
};
