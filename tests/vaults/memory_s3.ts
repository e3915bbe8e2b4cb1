import type { S3 } from "../../services/vaults/bucket/mod.ts";

/** A provider in memory, whose clock a simulation sets. */
export class MemoryS3 {
  readonly objects = new Map<string, { bytes: Uint8Array; etag: string }>();
  nowMs = 0;
  #writes = 0;

  /** `around` runs each request, and may fail before or after it. */
  client(
    writer: string,
    around: <T>(request: () => T) => Promise<T> = (request) => Promise.try(request),
  ): S3 {
    const { objects } = this;
    const now = () => this.nowMs;
    const client: Pick<S3, "get" | "put" | "delete" | "list" | "listSizes" | "nowMs" | "settings"> = {
      settings: { bucket: "s3://memory", endpoint: "", keys: { id: "", secret: "" }, writer },
      get nowMs() {
        return now();
      },
      get: (key) => around(() => structuredClone(objects.get(key))),
      put: (key, bytes, _signal, condition) =>
        around(() => {
          if (
            condition &&
            objects.get(key)?.etag !== ("if-match" in condition ? condition["if-match"] : undefined)
          ) return undefined;
          return objects.set(key, { bytes: bytes.slice(), etag: String(++this.#writes) }).get(key)!.etag;
        }),
      delete: (key) => around(() => void objects.delete(key)),
      listSizes: (start) =>
        around(() =>
          new Map(
            [...objects].filter(([key]) => key.startsWith(start))
              .map(([key, { bytes }]) => [key.slice(start.length), bytes.length]),
          )
        ),
      list: (start) =>
        around(() =>
          [...objects.keys()].filter((key) => key.startsWith(start)).map((key) => key.slice(start.length))
        ),
    };
    return client as S3;
  }
}
