import { Buffer } from "node:buffer";
import type { Hono, HonoRequest } from "hono";
import {
  bodyOf,
  checkedPath,
  conditionOf,
  faceApp,
  type FaceEnv,
  type FaceNode,
  HttpError,
} from "../http/mod.ts";
import { NineError } from "../../os/mod.ts";
import { type Progress, Uploads } from "./uploads.ts";
import { flag } from "./file_routes.ts";

export const UPLOADS_PATH = "/api/v1/uploads";
const TUS = "1.0.0";
const PATCH_TYPE = "application/offset+octet-stream";
const METADATA_LENGTH_MAX = 8192;

/** The tus protocol: https://tus.io/protocols/resumable-upload */
export function uploadRoutes({ parts }: FaceNode): Hono<FaceEnv> {
  const uploads = new Uploads(parts);
  const app = faceApp();
  app.use(async (c, next) => {
    if (c.req.method !== "OPTIONS" && c.req.header("tus-resumable") !== TUS) {
      throw new HttpError(412, "EINVAL", `Send the header "Tus-Resumable: ${TUS}"`, { "tus-version": TUS });
    }
    await next();
    c.res.headers.set("tus-resumable", TUS);
  });
  app.options(
    "*",
    (c) => c.body(null, 204, { "tus-version": TUS, "tus-extension": "creation,expiration,termination" }),
  );
  app.on("POST", [UPLOADS_PATH, `${UPLOADS_PATH}/`], async ({ req, env: { caller, base } }) => {
    const metadata = req.header("upload-metadata") ?? "";
    const length = count(req, "Upload-Length");
    const path = pathIn(metadata);
    const id = await uploads.create(caller, {
      path,
      modifiedMs: modifiedIn(metadata),
      follow: flag({ req }, "follow", true),
      length,
      metadata,
      condition: conditionOf(req.raw, caller.files, path),
    });
    return answer(201, await uploads.progress(caller, id), { location: `${base}${UPLOADS_PATH}/${id}` });
  });
  app.all(`${UPLOADS_PATH}/:id`, async ({ req, env: { caller } }) => {
    const id = req.param("id");
    switch (req.header("x-http-method-override") ?? req.method) {
      case "HEAD":
        return answer(200, await uploads.progress(caller, id));
      case "PATCH":
        if (req.header("content-type") !== PATCH_TYPE) {
          throw new HttpError(415, "EINVAL", `Send "Content-Type: ${PATCH_TYPE}"`);
        }
        return answer(
          204,
          await uploads.append(
            caller,
            id,
            count(req, "Upload-Offset"),
            (max, stop) => bodyOf(req.raw, max, stop),
          ),
        );
      case "DELETE":
        await uploads.remove(caller, id);
        return new Response(null, { status: 204 });
      default:
        throw new HttpError(405, "EINVAL", "Use HEAD, PATCH or DELETE", { allow: "HEAD, PATCH, DELETE" });
    }
  });
  return app;
}

function answer(status: number, { offset, length, metadata, expiresMs }: Progress, more = {}): Response {
  const headers = {
    "upload-offset": String(offset),
    "upload-length": String(length),
    "upload-metadata": metadata,
    "upload-expires": new Date(expiresMs).toUTCString(),
  };
  return new Response(null, { status, headers: { ...headers, ...more } });
}

function count(request: HonoRequest, header: string): number {
  const text = request.header(header) ?? "";
  if (!/^\d{1,15}$/.test(text)) {
    throw new NineError("EINVAL", `The header ${header} must be a number of bytes`);
  }
  return Number(text);
}

export function pathIn(metadata: string): string {
  if (metadata.length > METADATA_LENGTH_MAX) {
    throw new NineError(
      "EINVAL",
      `Upload-Metadata has ${metadata.length} characters; the limit is ${METADATA_LENGTH_MAX}`,
    );
  }
  const [, base64 = ""] = /(?:^|,) *path ([^,]+)/.exec(metadata) ?? [];
  try {
    return checkedPath(new TextDecoder("utf-8", { fatal: true }).decode(Uint8Array.fromBase64(base64)));
  } catch {
    throw new NineError(
      "EINVAL",
      'Send "Upload-Metadata: path BASE64" with the absolute path of the file, without ".."',
    );
  }
}

/** Clients are free to send any metadata, so a field `modified` in another form than 2020-01-31T12:00:00Z is ignored. */
export function modifiedIn(metadata: string): number | undefined {
  const [, base64 = ""] = /(?:^|,) *modified ([^,]+)/.exec(metadata) ?? [];
  const text = Buffer.from(base64, "base64").toString();
  const ms = /^\d{4}-\d\d-\d\dT/.test(text) ? Date.parse(text) : NaN;
  return Number.isNaN(ms) ? undefined : ms;
}
