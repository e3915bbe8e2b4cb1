import { ApiError, apiUrl, type FileInfo, type StandIn } from "../base/api.ts";
import { isWithin, parentOf } from "../base/paths.ts";
import { sizeText } from "../base/words.ts";
import { contentsOf, mkdir, remove, transfer, write } from "./local_edits.ts";
import { type Copy, FILE_BYTES_MAX, type Store, type Tables } from "./store.ts";
import { perform } from "./worker.ts";
import { nameMatcher } from "./name_matcher.ts";

/** Answers the API's requests about pinned folders from their copies, so that the views are the same offline. */
export function standInFor(store: Store, onEdit: (paths: string[]) => void): StandIn {
  async function edit(paths: string[], act: (tables: Tables) => Promise<Copy | void>): Promise<Response> {
    const copy = await store.change(act);
    onEdit(paths);
    return copy ? Response.json(infoOf(copy)) : new Response(null, { status: 204 });
  }

  async function existing(path: string): Promise<Copy> {
    return await store.copy(path) ?? Promise.reject(new ApiError(404, `${path} does not exist`));
  }

  return async (url, { method = "GET", headers, body, signal }) => {
    const { pathname, searchParams: query } = new URL(url, location.href);
    const [, route, rest] = /^([^/]*)(.*)$/s.exec(pathname.slice(apiUrl("").length))!;
    const pins = (await store.pins()).filter(({ copiedAt }) => copiedAt);
    const translators = pins[0]?.translators;
    if (route === "translators") return translators && Response.json({ translators });
    const fields = method === "POST" && typeof body === "string" ? JSON.parse(body) : {};
    const path: string = route === "files"
      ? decodeURIComponent(rest)
      : query.get("path") ?? fields.path ?? fields.from ?? "";
    const isPinned = (path: string) => pins.some((pin) => isWithin(path, pin.path));
    // A pinned folder itself stays where it is, and so do the folders between two pinned ones.
    const mayChange = (path: string) => isPinned(path) && !pins.some((pin) => isWithin(pin.path, path));
    if (!(method === "GET" || route === "mkdir" ? isPinned(path) : mayChange(path))) return undefined;

    switch (`${method} ${route}${route === "search" ? rest : ""}`) {
      case "GET stat":
        return Response.json(infoOf(await existing(path)));
      case "GET list":
        await existing(path);
        return Response.json({
          entries: (await store.copiesBelow(path)).filter((one) => parentOf(one.path) === path).map(infoOf),
        });
      case "GET search": {
        const matches = nameMatcher(query.get("name")!);
        const found = (await store.copiesBelow(path)).filter(({ name }) => matches(name));
        return Response.json({ entries: found.map(infoOf), complete: true });
      }
      case "GET files": {
        const copy = await existing(path);
        return copy.blob && new Response(copy.blob, { headers: { ETag: copy.etag! } });
      }
      case "GET run": {
        const input = new Uint8Array(await contentsOf(await existing(path)).arrayBuffer());
        const names = translators?.map(({ name }) => name) ?? [];
        const pipeline = decodeURIComponent(rest.slice(1));
        const { bytes, notes = "", error } = await perform({ kind: "run", pipeline, input, names }, signal);
        if (error) throw new ApiError(422, error);
        return new Response(bytes, { headers: { "Lux9-Notes": encodeURIComponent(notes) } });
      }
      case "PUT files": {
        const given = new Blob([body as Blob | string]);
        if (given.size > FILE_BYTES_MAX) {
          throw new ApiError(413, `Offline, a file has at most ${sizeText(FILE_BYTES_MAX)}`);
        }
        // A blob of a file on the disk only refers to it, and breaks when that file changes.
        const blob = new Blob([await given.arrayBuffer()]);
        const etag = new Headers(headers).get("If-Match") ?? undefined;
        const modified = query.get("modified") ?? new Date().toISOString();
        return await edit([path], (tables) => write(tables, path, { blob, etag, modified }));
      }
      case "DELETE files":
        return await edit([path], (tables) => remove(tables, path));
      case "POST mkdir":
        return await edit([path], (tables) => mkdir(tables, path, fields.parents));
      case "POST move":
      case "POST copy":
        if (!mayChange(fields.to)) return undefined;
        return await edit([path, fields.to], (tables) => transfer(tables, route as "move" | "copy", fields));
    }
  };
}

function infoOf({ blob: _blob, ...info }: Copy): FileInfo {
  return info;
}
