/** MinIO and Garage on loopback. `.ci/run --all` installs them. */
import { AwsClient } from "aws4fetch";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { webFetch } from "../../lib/io/http_client.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { mustRun, which } from "../interop/command.ts";
import { Background } from "../net/background.ts";
import type { Ability } from "../support/skip.ts";
import { until } from "../support/slowness.ts";

/** In the form that Garage demands. */
export const KEYS = { id: `GK${"1a".repeat(12)}`, secret: "2b".repeat(32) };
const START_MS = 60_000;
const VERSIONING = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
export const OBJECT_LOCK = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>" +
  "<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>";

export function installed(program: "minio" | "garage"): Ability {
  return {
    isThere: () => pathOf(program) !== undefined,
    reason: `needs ${program}, which .ci/run --all installs`,
  };
}

/** Returns the endpoint. It has the buckets `versioned` and `locked`. */
export async function startMinio(stack: AsyncDisposableStack): Promise<string> {
  const folder = await tempFolder(stack);
  const address = `127.0.0.1:${freePort()}`;
  const env = [
    `HOME=${folder}`,
    `MINIO_ROOT_USER=${KEYS.id}`,
    `MINIO_ROOT_PASSWORD=${KEYS.secret}`,
    "MINIO_API_OBJECT_MAX_VERSIONS=60",
    "MINIO_UPDATE=off",
    "MINIO_BROWSER=off",
  ];
  stack.use(
    new Background(["env", ...env, pathOf("minio")!, "server", "--address", address, `${folder}/data`]),
  );
  const endpoint = `http://${address}`;
  await until("MinIO answers", () => put(`${endpoint}/versioned`).then(() => true, () => false), START_MS);
  await put(`${endpoint}/versioned?versioning`, VERSIONING);
  await put(`${endpoint}/locked`, "", { "x-amz-bucket-object-lock-enabled": "true" });
  await put(`${endpoint}/locked?object-lock`, OBJECT_LOCK);
  return endpoint;
}

/** Returns the endpoint. It has the bucket `tests`, in a region of its own. */
export async function startGarage(stack: AsyncDisposableStack): Promise<string> {
  const folder = await tempFolder(stack);
  const address = `127.0.0.1:${freePort()}`;
  const rpc = `127.0.0.1:${freePort()}`;
  const config = `${folder}/garage.toml`;
  await Deno.writeTextFile(
    config,
    `metadata_dir = "${folder}/meta"
data_dir = "${folder}/data"
db_engine = "sqlite"
replication_factor = 1
rpc_bind_addr = "${rpc}"
rpc_public_addr = "${rpc}"
rpc_secret = "${KEYS.secret}"
[s3_api]
s3_region = "garage"
api_bind_addr = "${address}"
`,
  );
  const garage = (...words: string[]) => mustRun(pathOf("garage")!, ["-c", config, ...words]);
  stack.use(new Background([pathOf("garage")!, "-c", config, "server"]));
  await until("Garage answers", () => garage("status").then(() => true, () => false), START_MS);
  const node = (await Deno.readFile(`${folder}/meta/node_key.pub`)).toHex();
  await garage("layout", "assign", "-z", "here", "-c", "1G", node);
  await garage("layout", "apply", "--version", "1");
  await garage("key", "import", "--yes", KEYS.id, KEYS.secret);
  await garage("bucket", "create", "tests");
  await garage("bucket", "allow", "--read", "--write", "tests", "--key", KEYS.id);
  return `http://${address}`;
}

function pathOf(program: string): string | undefined {
  const path = fileURLToPath(new URL(`../../.lux9/s3-providers/bin/${program}`, import.meta.url));
  return existsSync(path) ? path : which(program);
}

async function tempFolder(stack: AsyncDisposableStack): Promise<string> {
  return stack.adopt(
    await Deno.makeTempDir({ prefix: "lux9-s3-" }),
    (path) => Deno.remove(path, { recursive: true }),
  );
}

async function put(url: string, body = "", extra: Record<string, string> = {}): Promise<void> {
  const signer = new AwsClient({ accessKeyId: KEYS.id, secretAccessKey: KEYS.secret, service: "s3" });
  const md5 = createHash("md5").update(body).digest("base64");
  const { headers } = await signer.sign(url, {
    method: "PUT",
    body,
    headers: { ...extra, "content-md5": md5 },
  });
  const response = await webFetch(url, { method: "PUT", headers, body });
  const text = await response.text();
  if (!response.ok) throw new Error(`PUT ${url} gave ${response.status}: ${text}`);
}
