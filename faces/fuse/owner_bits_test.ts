import assert from "node:assert/strict";
import { O, plainAttr, Principals } from "../../9p/mod.ts";
import type { FileSystem } from "./file_system.ts";
import { Inode } from "./inodes.ts";
import { abi, Opcode } from "./kernel/abi.ts";
import { Request } from "./kernel/request.ts";
import { refusalByBits } from "./owner_bits.ts";
import { Owners } from "./owners.ts";

const owners = new Owners(new Principals([["me", 2002], ["carl", 2003]]), { uid: 2002, gid: 2002 });

/** The errno's name for a request whose first argument is `flags`, on a file that has the mode `current` by now. */
async function refusal(opcode: number, flags: number, user: string, mode: number, current = mode) {
  const bytes = new Uint8Array(abi.in_header.bytes + abi.setattr_in.bytes);
  const view = new DataView(bytes.buffer);
  view.setUint32(4, opcode, true);
  view.setUint32(abi.in_header.bytes, flags, true);
  const attrWith = (mode: number) => plainAttr({ type: 0, version: 1, path: 1 }, mode, user, "web");
  const fs = { owners, getattr: () => Promise.resolve(attrWith(current)) } as unknown as FileSystem;
  const inode = new Inode(2, {}, attrWith(mode));
  return await refusalByBits(fs, new Request(bytes, view), inode)?.catch(({ code }) => code);
}

Deno.test("refusalByBits: the owner's bits hold, and the other node judges groups", async () => {
  assert.equal(await refusal(Opcode.OPEN, O.RDONLY, "me", 0o444), undefined);
  assert.equal(await refusal(Opcode.OPEN, O.WRONLY, "me", 0o464), "EACCES");
  assert.equal(await refusal(Opcode.MKDIR, 0, "me", 0o555), "EACCES");
  assert.equal(await refusal(Opcode.ACCESS, 1, "me", 0o644), "EACCES");
  assert.equal(await refusal(Opcode.OPEN, O.RDWR, "carl", 0o660), undefined);
  assert.equal(await refusal(Opcode.OPEN, O.RDONLY, "carl", 0o600), "EACCES");
});

Deno.test("refusalByBits: a call is repeated if the known mode was outdated", async () => {
  assert.equal(await refusal(Opcode.OPEN, O.WRONLY, "me", 0o444, 0o644), "ESTALE");
});
