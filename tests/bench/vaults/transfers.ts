import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { freePort } from "../../../tools/test/free_port.ts";
import { TestNode } from "../../support/node.ts";
import { KEYS, S3Server } from "../../vaults/s3_server.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { median, table } from "../report.ts";
import { timed } from "./shell.ts";

interface Options {
  /** 1 GiB in 16 files, or 100,000 files of 1 to 4 kB. */
  readonly isLarge: boolean;
  readonly scale: number;
  readonly rounds: number;
  readonly delaysMs: readonly number[];
}

/** Backup and restore next to restic, and cold reads next to `rclone mount` with crypt, on one server. */
export async function compareTransfers(
  root: string,
  { isLarge, scale, rounds, delaysMs }: Options,
): Promise<void> {
  for (let i = 0; i < (isLarge ? 16 : 100_000) * scale; i++) {
    Deno.mkdirSync(`${root}/files/${Math.floor(i / 100)}`, { recursive: true });
    Deno.writeFileSync(
      `${root}/files/${Math.floor(i / 100)}/${String(i).padStart(6, "0")}.bin`,
      randomBytes(isLarge ? 64 << 20 : 1000 + i % 3000),
    );
  }
  const rows = new Map<string, [own: number, peer: number][]>();
  for (const delayMs of delaysMs) {
    await using server = await S3Server.start();
    using link = await delayed(server.directEndpoint, delayMs);
    for (let round = 0; round < rounds; round++) {
      for (const [work, pair] of Object.entries(await oneRound(root, link.endpoint, round, isLarge))) {
        rows.getOrInsert(`${work}, ${delayMs} ms`, []).push(pair);
      }
    }
  }
  console.log(
    table(
      [isLarge ? "1 GiB" : "100,000 files", "Lux9, s", "peer, s", "speed"],
      Array.from(rows, ([work, pairs]) => [
        work,
        ...[0, 1].map((side) => median(pairs.map((pair) => pair[side])).toFixed(1)),
        pairs.map(([own, peer]) => (peer / own).toFixed(2)).join(" "),
      ]),
    ),
  );
}

async function oneRound(
  root: string,
  endpoint: string,
  round: number,
  readsCold: boolean,
): Promise<Record<string, [number, number]>> {
  const env = {
    AWS_ACCESS_KEY_ID: KEYS.id,
    AWS_SECRET_ACCESS_KEY: KEYS.secret,
    AWS_CA_BUNDLE: "",
    XDG_CACHE_HOME: `${root}/cache`,
    RESTIC_REPOSITORY: `s3:${endpoint}/tests/restic${round}`,
    RESTIC_PASSWORD: "secret",
    RCLONE_CONFIG: `${root}/rclone.conf`,
  };
  const bucket = `s3://tests/lux9-${round} --endpoint ${endpoint} --key key`;
  const sh = (script: string) => timed(root, script, env);
  async function inNewHome(...scripts: string[]): Promise<number[]> {
    await using node = await TestNode.start({ data: "volume", launcher: await bundledLauncher() });
    const times = [];
    for (const script of scripts) times.push(await timed(root, script, { ...env, home: node.home }));
    return times;
  }
  const check = "diff -r files back/files; rm -r back";
  const [put, add] = await inNewHome(
    "lux9 put -r files /data/files; lux9 snapshot create data stored",
    `lux9 vault add data ${bucket}`,
  );
  await sh("restic init");
  const backup = await sh("restic backup files; rm -r cache");
  const [restore, get] = await inNewHome(
    `lux9 vault restore ${bucket}`,
    "mkdir back; lux9 get -r /data/files back/files",
    check,
  );
  const restored = await sh("restic restore latest --target back");
  await sh(check);
  const rows: Record<string, [number, number]> = {
    "backup of a volume": [add, backup],
    "with put -r": [put + add, backup],
    "restore to a volume": [restore, restored],
    "with get -r": [restore + get, restored],
  };
  if (!readsCold) return rows;
  const read = (at: string) => `for file in files/*/*; do cmp $file ${at}/$file; done`;
  const [, cold] = await inNewHome(
    `lux9 vault restore ${bucket} --cache 20GB; mkdir -p mnt; lux9 mount mnt`,
    `trap "umount mnt" EXIT; ${read("mnt/data")}`,
  );
  await sh(`
    rclone config create plain s3 provider=Other endpoint=${endpoint} access_key_id=${KEYS.id} secret_access_key=${KEYS.secret}
    rclone config create sealed crypt remote=plain:tests/rclone password=secret
    rclone copy files sealed:files
    rclone mount sealed: mnt --daemon --vfs-cache-mode full`);
  return { ...rows, "cold reads": [cold, await sh(`trap "umount mnt" EXIT; ${read("mnt")}`)] };
}

/** Delays each byte on its way to the server. */
async function delayed(endpoint: string, ms: number): Promise<Disposable & { endpoint: string }> {
  if (ms === 0) return { endpoint, [Symbol.dispose]() {} };
  const port = freePort();
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect({ host: "127.0.0.1", port: Number(new URL(endpoint).port), noDelay: true });
    client.on("data", (bytes) => setTimeout(() => server.write(bytes), ms));
    server.pipe(client);
    for (const [one, other] of [[client, server], [server, client]]) {
      one.on("error", () => {}).on("close", () => other.end());
    }
  });
  await once(proxy.listen(port, "127.0.0.1"), "listening");
  return { endpoint: `http://127.0.0.1:${port}`, [Symbol.dispose]: () => void proxy.close() };
}
