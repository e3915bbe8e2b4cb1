import assert from "node:assert/strict";
import { LockType } from "../../9p/mod.ts";
import { Inode } from "./inodes.ts";
import { Locks } from "./locks.ts";
import { OpenFile } from "./open_file.ts";

const call = { signal: new AbortController().signal };

/** A mount with one open file, whose server records the requests and grants them unless `isTaken`. */
function mount({ isTaken = false } = {}) {
  const sent = [];
  const lock = ({ type, start, length }) => (sent.push(`${type} ${start}+${length}`), !isTaken);
  const server = { locks: () => ({ lock }) };
  const file = new OpenFile(server, new Inode(1, {}, {}), {}, {}, 0);
  const locks = new Locks(server, false, () => [file]);
  const take = (owner, start, end) =>
    locks.take(file, { type: LockType.WRITE, pid: 1, owner, start, end }, call);
  return { sent, take, release: (owner, start, end) => locks.release(file.inode, { owner, start, end }) };
}

Deno.test("an unlock frees just its own bytes, in the mount and at the server", async () => {
  const { sent, take, release } = mount();
  await take("a", 0, 10);
  await take("a", 20, Infinity);
  await release("a", 25, 30);
  await release("b", 0, Infinity);
  assert.deepEqual(sent, ["write 0+10", "write 20+0", "unlock 25+5"]);
  assert.deepEqual(
    [await take("b", 0, 1), await take("b", 30, 31), await take("b", 25, 30)],
    [false, false, true],
  );
});

Deno.test("a lock that another client of the server holds is refused", async () => {
  assert.equal(await mount({ isTaken: true }).take("a", 0, 10), false);
});
