/** Small releases and repositories for tests. */
import { dirname } from "node:path";
import { newSecret, type SigningKey, signingKey } from "../../../../lib/signing/mod.ts";
import { describeRelease, type Release } from "../../manifest/mod.ts";
import { folderStore, Publisher, type PublisherOptions, type TrustOptions } from "../../repository/mod.ts";
import { publishRelease } from "../publish.ts";
import { Releases } from "../releases.ts";

/** Writes the least that counts as a release, and `files` by path. */
export function writeRelease(
  folder: string,
  version: string,
  files: Record<string, string | Uint8Array> = {},
): string {
  const all = {
    "lux9": "#!/bin/sh\n",
    "cli/version.ts": `export const VERSION = "${version}";\n`,
    "state/store/schema.ts": "export const FORMAT = 7;\n",
    ...files,
  };
  for (const [path, contents] of Object.entries(all)) {
    Deno.mkdirSync(dirname(`${folder}/${path}`), { recursive: true });
    const bytes = typeof contents === "string" ? new TextEncoder().encode(contents) : contents;
    Deno.writeFileSync(`${folder}/${path}`, bytes, { mode: path === "lux9" ? 0o755 : 0o644 });
  }
  return folder;
}

/** A repository with its keys and one client's trust, in a temporary folder. */
export class TestRepository implements Disposable {
  readonly base: string = Deno.makeTempDirSync({ prefix: "lux9-releases-" });
  readonly folder = `${this.base}/repository`;
  readonly rootKey: SigningKey = signingKey(newSecret());
  readonly options: PublisherOptions = { keyFolder: `${this.base}/keys`, store: folderStore(this.folder) };

  static async create(): Promise<TestRepository> {
    const made = new TestRepository();
    using _ = await Publisher.create(made.options, made.rootKey);
    return made;
  }

  async publish(
    version: string,
    files: Record<string, string | Uint8Array> = {},
    options: Partial<PublisherOptions> = {},
  ): Promise<{ release: Release; newBytes: number }> {
    const folder = writeRelease(Deno.makeTempDirSync({ dir: this.base }), version, files);
    using publisher = await Publisher.open({ ...this.options, ...options });
    return await publishRelease(publisher, folder, await describeRelease(folder));
  }

  open(options: Partial<TrustOptions> = {}): Promise<Releases> {
    return Releases.open({ source: this.options.store, stateFolder: `${this.base}/trust`, ...options });
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.base, { recursive: true });
  }
}
