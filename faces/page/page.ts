import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { dirname, extname, relative } from "node:path";
import { fileURLToPath } from "node:url";
import type { Context, Hono } from "hono";
import { faceApp, type FaceEnv, HttpError } from "../http/mod.ts";
import type { OfflineFile } from "./offline_files.ts";
import { startFailure, STYLE_SOURCE } from "./start_failure.ts";

const APP = fileURLToPath(new URL("app/", import.meta.url));
const TYPES: Record<string, string> = {
  ".ts": "text/javascript; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".html": "text/html; charset=utf-8",
  ".svg": "image/svg+xml",
  ".png": "image/png",
  ".webmanifest": "application/manifest+json",
};

/** The one module of a package that the page imports. A browser knows no package names, so it gets a path in its place. */
const DIFF = "diff/lib/diff/array.js";
/** That module and its imports, by their names below /app/, and relative to that module. */
const DIFF_FILES: Readonly<Record<string, string>> = {
  [DIFF]: "array.js",
  "diff/lib/diff/base.js": "base.js",
  "diff/lib/util/yield.js": "../util/yield.js",
};

/** The page's own files, without the tree: they need no sign-in. Types are stripped here, so there is no build step. */
export function page(): Hono<FaceEnv> {
  const own = readdirSync(APP, { recursive: true, encoding: "utf8" }).filter((name) =>
    extname(name) in TYPES
  );
  const names = [...own, ...Object.keys(DIFF_FILES)];
  const pathOf = (name: string) => name === "index.html" ? "/" : `/app/${name}`;
  const app = faceApp();
  app.get("/app/files.json", (c) => c.json(names.map((name) => c.env.base + pathOf(name))));
  const index = readFileSync(`${APP}index.html`, "utf8");
  app.get("/", (c) => {
    const body = index.replace("</body>", (end) => startFailure(`${hostsOf(c)[0]}${c.env.base}/`) + end);
    return send(c, { type: TYPES[".html"], etag: etagOf(body), read: () => body });
  });
  for (const name of names.filter((name) => name !== "index.html")) {
    const stored = readFileSync(
      name in DIFF_FILES
        ? new URL(DIFF_FILES[name], import.meta.resolve("diff/lib/diff/array.js"))
        : APP + name,
    );
    // The first view needs few of the files, and should not wait for the others.
    let file: OfflineFile | undefined;
    app.get(pathOf(name), (c) => send(c, file ??= prepared(name, new Uint8Array(stored))));
  }
  let offline: Promise<Map<string, OfflineFile>> | undefined;
  for (const route of ["/app/offline.json", "/app/lux9/*", "/app/translators/*"]) {
    app.get(route, async (c) => {
      offline ??= import(import.meta.resolve("./offline_files.ts"))
        .then((loaded: typeof import("./offline_files.ts")) => loaded.offlineFiles());
      const file = (await offline).get(c.req.path.slice("/app/".length));
      if (!file) throw new HttpError(404, "ENOENT", "The page has no such file");
      // A Worker has the policy of its own script, so the page itself still cannot compile WebAssembly.
      return send(c, file, " 'wasm-unsafe-eval'");
    });
  }
  return app;
}

function prepared(name: string, stored: Uint8Array<ArrayBuffer>): OfflineFile {
  const body = name.endsWith(".ts")
    ? stripTypeScriptTypes(new TextDecoder().decode(stored)).replace(
      `"${DIFF}"`,
      `"./${relative(dirname(name), DIFF)}"`,
    )
    : stored;
  return { type: TYPES[extname(name)], etag: etagOf(body), read: () => body };
}

function send(c: Context<FaceEnv>, { type, etag, read }: OfflineFile, moreScripts = ""): Response {
  const isKnown = c.req.header("If-None-Match")?.includes(etag);
  return new Response(isKnown ? null : read(), {
    status: isKnown ? 304 : 200,
    headers: {
      "Content-Type": type,
      "Content-Security-Policy": policy(hostsOf(c), c.env.base, moreScripts),
      "Cache-Control": "no-cache",
      "Service-Worker-Allowed": `${c.env.base}/`,
      ETag: etag,
    },
  });
}

function etagOf(body: string | Uint8Array): string {
  return `"${createHash("sha256").update(body).digest("base64url")}"`;
}

function hostsOf(c: Context<FaceEnv>): readonly string[] {
  return c.env.hosts ?? [new URL(c.req.url).host];
}

function policy(hosts: readonly string[], base: string, moreScripts: string): string {
  // 'self' would cover users' scripts below /api. A policy cannot name an IPv6 address.
  const own = hosts.map((host) => /^[a-z0-9.-]+(:\d+)?$/.test(host) ? `${host}${base}/app/` : "'self'").join(
    " ",
  );
  return [
    "default-src 'none'",
    `script-src ${own}${moreScripts}`,
    `style-src ${own} ${STYLE_SOURCE}`,
    "img-src 'self' data: blob:",
    "media-src 'self'",
    "connect-src 'self'",
    "manifest-src 'self'",
    "frame-src 'self' blob:",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types lux9",
  ].join("; ");
}
