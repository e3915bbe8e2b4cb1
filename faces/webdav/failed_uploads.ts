import { evictOldest } from "../../lib/evict_oldest.ts";
import { NineError } from "../../os/mod.ts";
import type { DavRequest } from "./request.ts";
import { isRclone } from "./is_rclone.ts";

/** rclone waits a second before it cleans up. */
const CLEANUP_MS = 10_000;
const PATHS_MAX = 1000;

/**
 * rclone deletes the target of a failed upload, which it takes for a partial file. Here a failed upload leaves the old file whole,
 * so that request would delete the good version.
 */
export class FailedUploads {
  readonly #failedMs = new Map<string, number>();
  /** The time of the latest failure whose path is no longer remembered. */
  #forgottenMs = -Infinity;

  /** Answers a request by `method`, unless it is such a cleanup. */
  async answer(request: DavRequest, method: (request: DavRequest) => Promise<Response>): Promise<Response> {
    const { raw, resource: { path, info } } = request;
    const isConcerned = info?.type === "file" && isRclone(raw);
    if (!isConcerned || raw.method !== "PUT" && raw.method !== "DELETE") return await method(request);
    const failedMs = this.#failedMs.get(path) ?? -Infinity;
    this.#failedMs.delete(path);
    if (raw.method === "DELETE" && performance.now() - failedMs < CLEANUP_MS) {
      throw new NineError(
        "EPERM",
        `The failed upload left ${path} as it was: to delete it anyway, repeat the request`,
      );
    }
    if (raw.method === "DELETE" && performance.now() - this.#forgottenMs < CLEANUP_MS) {
      throw new NineError(
        "EPERM",
        `More than ${PATHS_MAX} uploads have just failed, and ${path} may be a good file: to delete it anyway, try again in ${
          CLEANUP_MS / 1000
        } seconds`,
      );
    }
    try {
      return await method(request);
    } catch (thrown) {
      if (raw.method === "PUT") this.#failedMs.set(path, performance.now());
      evictOldest(this.#failedMs, PATHS_MAX, (oldest) => {
        this.#forgottenMs = this.#failedMs.get(oldest)!;
        this.#failedMs.delete(oldest);
      });
      throw thrown;
    }
  }
}
