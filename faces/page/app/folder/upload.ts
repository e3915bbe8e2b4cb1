import { ApiError, fileUrl, isOffline, post, request } from "../base/api.ts";
import { join } from "../base/paths.ts";
import { type Target, targetChooser } from "./clashes.ts";
import type { Item } from "./dropped_items.ts";
import { withProgress } from "./progress.ts";

/** Asks before it replaces a file. A folder that exists gets the new files beside its own. */
export function upload(folder: string, items: readonly Item[]): Promise<boolean> {
  const cancel = new AbortController();
  const chooseTarget = targetChooser(items.length > 1, cancel);
  return withProgress({
    words: { job: "upload", done: "Uploaded", noun: "file" },
    items,
    cancel,
    weight: ({ file }) => file?.size ?? 0,
    async act({ name, file }, onSent) {
      const path = join(folder, name);
      if (!file) return post("mkdir", { path, parents: true }).then(() => "uncounted");
      const target = await chooseTarget(path);
      return target ? put(target, file, cancel.signal, onSent).then(() => "done") : "skipped";
    },
  });
}

/** `fetch` reports no progress of an upload. */
function put(
  { path, old }: Target,
  file: File,
  signal: AbortSignal,
  onSent: (bytes: number) => void,
): Promise<unknown> {
  const url = `${fileUrl(path)}?${new URLSearchParams({
    modified: new Date(file.lastModified).toISOString(),
  })}`;
  const [condition, tag] = old?.etag ? ["If-Match", old.etag] : ["If-None-Match", "*"];
  if (isOffline()) return request(url, { method: "PUT", headers: { [condition]: tag }, body: file, signal });
  return new Promise<void>((resolve, reject) => {
    const xhr = new XMLHttpRequest();
    xhr.open("PUT", url);
    xhr.responseType = "json";
    xhr.setRequestHeader(condition, tag);
    xhr.upload.onprogress = ({ loaded }) => onSent(loaded);
    xhr.onloadend = () =>
      xhr.status >= 200 && xhr.status < 300
        ? resolve()
        : reject(new ApiError(xhr.status, xhr.response?.message ?? "The connection was lost"));
    signal.onabort = () => xhr.abort();
    xhr.send(file);
  });
}
