import { throughProxy, webFetch } from "../../../lib/io/http_client.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import type { RepositorySource } from "./source.ts";

/** A server that sends less than this within the time has stalled. */
const STEP_BYTES = 16 * 1024;
const STEP_MS = 30_000;

/** A repository on a static web server. */
export function webSource(base: string, stepMs = STEP_MS): RepositorySource {
  const label = base.replace(/\/+$/, "");
  return {
    label,
    async *read(path, signal) {
      const url = `${label}/${path.split("/").map(encodeURIComponent).join("/")}`;
      const stalled = new AbortController();
      const watch = () => setTimeout(() => stalled.abort(), stepMs);
      let timer = watch();
      try {
        const response = await webFetch(url, {
          signal: AbortSignal.any([stalled.signal, ...signal ? [signal] : []]),
        });
        if (!response.ok) {
          await response.body?.cancel();
          // Object stores answer 403 for a missing file.
          const code = [403, 404].includes(response.status) ? "ENOENT" : "EIO";
          throw new NineError(
            code,
            `${url} answered with status ${response.status}${await throughProxy(url)}`,
          );
        }
        let bytes = 0;
        for await (const piece of response.body ?? []) {
          if ((bytes += piece.length) >= STEP_BYTES) {
            clearTimeout(timer);
            timer = watch();
            bytes = 0;
          }
          yield piece;
        }
      } catch (thrown) {
        signal?.throwIfAborted();
        if (thrown instanceof NineError) throw thrown;
        const route = await throughProxy(url);
        if (stalled.signal.aborted) {
          throw new NineError("ETIMEDOUT", `${url} stalled for ${stepMs / 1000} s${route}`);
        }
        throw new NineError(
          "EIO",
          `${url} cannot be read${route}: ${reasonOf((thrown as Error).cause ?? thrown)}`,
        );
      } finally {
        clearTimeout(timer);
      }
    },
  };
}
