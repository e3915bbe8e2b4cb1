import assert from "node:assert/strict";
import { v9fsOf } from "./in_mount.ts";

Deno.test("the options of a v9fs mount name its server and its part of the tree", () => {
  const table = `4 1 0:40 / /a rw shared:1 - 9p /run/9p rw,aname=/data,access=any,trans=unix
41 1 0:41 /data/sub /b rw - 9p 10.0.0.1 rw,trans=tcp,port=5640
42 1 0:42 / /c rw - 9p host rw,trans=virtio`;
  assert.deepEqual(v9fsOf({ id: "4", source: "/run/9p" }, table), { addr: "unix!/run/9p", aname: "/data" });
  assert.deepEqual(v9fsOf({ id: "41", source: "10.0.0.1" }, table), {
    addr: "tcp!10.0.0.1!5640",
    aname: "/data/sub",
  });
  assert.equal(v9fsOf({ id: "42", source: "host" }, table), undefined);
});
