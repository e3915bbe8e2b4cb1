import assert from "node:assert/strict";
import { give, type Page, PAGE_BYTES } from "../../pages/page.ts";
import { c, F_ADD_SEALS, F_DUPFD_CLOEXEC } from "../../../os/libc/mod.ts";
import { until } from "../../../tests/support/slowness.ts";
import { POOL_BYTES, POOL_PAGES } from "./layout.ts";
import { mapPages } from "./map_pages.ts";
import { PagePools } from "./page_pools.ts";

const F_SEAL_FUTURE_WRITE = 0x10;

function fileOf(fd: number): Deno.FileInfo {
  return Deno.statSync(`/proc/self/fd/${fd}`);
}

function isMapped({ ino }: Deno.FileInfo): boolean {
  return new RegExp(` ${ino} +/memfd:lux9-pages`).test(Deno.readTextFileSync("/proc/self/maps"));
}

Deno.test("both ends see the same pages, and only those of their pool", () => {
  const pools = new PagePools();
  const pool = pools.open()!;
  const other = pools.open()!;
  const server = mapPages(c.fcntl(pool.fd, F_DUPFD_CLOEXEC, 0))!;
  for (const value of [1, 2]) {
    const page = pool.take()!;
    const { number } = page;
    page.bytes.fill(value);
    give(page, "peer");
    assert.deepEqual(server.accept(number).bytes, new Uint8Array(PAGE_BYTES).fill(value));
  }
  assert.deepEqual(other.take()!.bytes, new Uint8Array(PAGE_BYTES));
  assert.throws(() => server.accept(POOL_PAGES), { code: "EPROTO" });
  assert.throws(() => server.accept(0), { code: "EPROTO" });
});

Deno.test("mapPages leaves a descriptor alone that is no pool", () => {
  const fd = c.eventfd(0, 0);
  assert.equal(mapPages(fd), undefined);
  assert.equal(c.close(fd), 0);
});

Deno.test("a server can neither resize nor seal its pool", () => {
  const pool = new PagePools().open()!;
  assert.equal(c.ftruncate(pool.fd, 0), -1);
  assert.equal(c.ftruncate(pool.fd, 2 * POOL_BYTES), -1);
  assert.equal(c.fallocate(pool.fd, 1, POOL_BYTES, PAGE_BYTES), -1);
  assert.equal(c.fcntl(pool.fd, F_ADD_SEALS, F_SEAL_FUTURE_WRITE), -1);
  pool.close();
});

Deno.test("a pool is bounded, and gives the memory of unused pages back", async () => {
  const pools = new PagePools(5);
  const pool = pools.open()!;
  assert.equal(fileOf(pool.fd).blocks, 0);
  const [kept, ...others]: Page[] = Array.from({ length: POOL_PAGES }, () => pool.take()!);
  assert.equal(pool.take(), undefined);
  kept.bytes.fill(5);
  for (const page of others) {
    page.bytes[0] = page.bytes[PAGE_BYTES - 1] = 1;
    give(page, "pool");
  }
  await until("one page is left", () => pools.counts().residentBytes === PAGE_BYTES);
  assert.deepEqual(kept.bytes, new Uint8Array(PAGE_BYTES).fill(5));
  give(kept, "pool");
  await until("no page is left", () => pools.counts().residentBytes === 0);
  assert.equal(fileOf(pool.fd).blocks, 0);
  assert.deepEqual([pools.counts().exchanged, pools.counts().refused], [POOL_PAGES, 1]);
  pool.close();
});

Deno.test("a closed pool stays mapped until its last page is back", async () => {
  const pools = new PagePools();
  const pool = pools.open()!;
  const file = fileOf(pool.fd);
  const held = pool.take()!;
  const sent = pool.take()!;
  const { number } = sent;
  give(sent, "peer");
  pool.close();
  assert.equal(pool.take(), undefined);
  held.bytes.fill(1);
  give(held, "pool");
  assert.ok(isMapped(file));
  give(pool.accept(number), "pool");
  assert.ok(!isMapped(file));
  await until("the pool has ended", () => pools.counts().pools === 0);
});
