/** An S3 server on the loopback of a host. It prints its endpoint, and then takes the name of a fault on each line. */
import { stdin } from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { S3Server } from "../vaults/s3_server.ts";

let requests = 0;
const FAULTS = {
  none: () => {},
  down: () => ({ status: 503, code: "ServiceUnavailable" }),
  denied: () => ({ status: 403, code: "InvalidAccessKeyId" }),
  full: ({ method }) => method === "PUT" ? { status: 507, code: "QuotaExceeded" } : undefined,
  throttled: () => ++requests % 3 === 0 ? { status: 503, code: "SlowDown" } : undefined,
  lossy: () => ++requests % 4 === 0 ? "lose" : undefined,
  slow: () => sleep(300),
} satisfies Record<string, S3Server["fault"]>;

export type BucketFault = keyof typeof FAULTS;

{
  await using server = await S3Server.start();
  console.log(server.endpoint);
  for await (const line of createInterface({ input: stdin })) server.fault = FAULTS[line as BucketFault];
}
Deno.exit(0);
