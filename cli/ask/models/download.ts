/** The process that fetches a model: its arguments are the model's name and a new folder. Only a new process can choose its certificates. */
import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { writeAll } from "../../../lib/io/write_all.ts";
import { throughProxy, webFetch } from "../../../lib/io/http_client.ts";
import { type ModelName, PINS } from "./pins.ts";

const FILE_BYTES_MAX = 100_000_000;
const FILE_MS_MAX = 30 * 60_000;

const [name, folder] = Deno.args;
const { repository, commit, files } = PINS[name as ModelName];
const hub = (Deno.env.get("HF_ENDPOINT") || "https://huggingface.co").replace(/\/$/, "");

for (const [file, wanted] of Object.entries(files)) {
  const url = `${hub}/${repository}/resolve/${commit}/${file}`;
  try {
    await download(url, join(folder, file), wanted);
  } catch (thrown) {
    console.error(`${url}${await throughProxy(url)}: ${(thrown as Error).message}`);
    Deno.exit(1);
  }
}

async function download(url: string, path: string, wanted: string): Promise<void> {
  const response = await webFetch(url, { signal: AbortSignal.timeout(FILE_MS_MAX) });
  if (!response.ok) throw new Error(`the answer is ${response.status}`);
  await Deno.mkdir(dirname(path), { recursive: true });
  await using file = await Deno.create(path);
  const hash = createHash("sha256");
  let size = 0;
  for await (const piece of response.body!) {
    if ((size += piece.length) > FILE_BYTES_MAX) throw new Error(`it has more than ${FILE_BYTES_MAX} bytes`);
    hash.update(piece);
    await writeAll(file, piece);
  }
  const found = hash.digest("hex");
  if (found !== wanted) throw new Error(`its SHA-256 is ${found}, and must be ${wanted}`);
  await file.sync();
}
