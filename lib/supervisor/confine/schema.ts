/** `grants` and `limits` of a server in lux9.yaml. Every node loads this file, so it imports next to nothing. */
import { z } from "zod";
import { parseSize } from "../../amounts.ts";
import { parseAddress } from "./address.ts";

export { parseAddress };

const PATHS = z.array(z.string().min(1).max(4095).regex(/^[^\0]*$/, "A path has no NUL")).max(100).optional();

const ADDRESSES = z.array(
  z.string().max(300).refine(
    (text) => parseAddress(text) !== undefined,
    "An address is HOST:PORT, such as example.org:443, 127.0.0.1:8080 or [::1]:8080",
  ),
).max(100).optional();

export const GRANTS = z.strictObject({
  /** Folders or files of the machine. */
  read: PATHS,
  write: PATHS,
  devices: PATHS,
  /** TCP. The host `*` is any host. */
  connect: ADDRESSES,
  listen: ADDRESSES,
  /** TCP and UDP with any address, but for connections to the node's own ports. */
  network: z.boolean().optional(),
  /** Runs without Landlock and seccomp, and with the node's capabilities. */
  unconfined: z.boolean().optional(),
});

export const LIMITS = z.strictObject({
  memory: z.preprocess(
    (written) => typeof written === "number" ? String(written) : written,
    z.string().refine(
      (text) => parseSize(text) >= 2 ** 20 && parseSize(text) < 1e6 * 2 ** 30,
      "A limit on memory is like 256M or 2G",
    ),
  ).optional(),
  /** Threads count. */
  processes: z.int().min(1).max(100_000).optional(),
  /** Percent of one core. */
  cpu: z.int().min(1).max(100_000).optional(),
});

/** Disks are only for the driver `block`: lux9.yaml cannot grant one to a server. */
export type Grants = z.infer<typeof GRANTS> & { readDisks?: string[]; writeDisks?: string[] };
export type Limits = z.infer<typeof LIMITS>;
