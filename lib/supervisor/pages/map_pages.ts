import { type Pages, Slot } from "../../pages/page.ts";
import { F_GET_SEALS, MAP_SHARED, PROT_READ, PROT_WRITE, SEEK_END, withLibc } from "../../../os/libc/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { bufferOf, mappingOf, POOL_BYTES, POOL_PAGES, SEALS } from "./layout.ts";

/**
 * The server's end of a pool: maps the pool's file for the life of the process, and closes `fd`. Undefined where `fd` is no pool,
 * or FFI is not allowed. The permission for FFI may be revoked afterwards.
 */
export function mapPages(fd: number): Pages | undefined {
  const mapping = withLibc(["fcntl", "lseek", "mmap", "close"], (c) => {
    const seals = c.fcntl(fd, F_GET_SEALS, 0);
    // Another version of Lux9 may have been installed since the node began, with pools of another size.
    if (seals < 0 || (seals & SEALS) !== SEALS || Number(c.lseek(fd, 0n, SEEK_END)) !== POOL_BYTES) {
      return undefined;
    }
    const mapped = c.mmap(0n, BigInt(POOL_BYTES), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0n);
    c.close(fd);
    return mappingOf(mapped);
  });
  if (!mapping) return undefined;
  const slots = Array.from({ length: POOL_PAGES }, (_, at) => new Slot(at, bufferOf(mapping, at), "peer"));
  return {
    take: () => undefined,
    accept(number) {
      if (number < POOL_PAGES) return slots[number].takeFrom("peer");
      throw new NineError("EPROTO", `Page ${number} does not exist: the pool has ${POOL_PAGES}`);
    },
  };
}
