import { strictEqual } from "node:assert/strict";
import { galleryFolder } from "../gallery/mod.ts";
import { defaultManifest, parseManifest } from "../manifest/mod.ts";
import { argvOf, hasSecret, parsePipeline } from "./mod.ts";

Deno.test("arguments are secret by the manifest, by their name, or for lack of one", () => {
  const cases = {
    "pdf2text:1": false,
    "pdf2text:password=x": true,
    "sort:key=2": false,
    "own:n=2": false,
    "own:apiKey=x": true,
    "own:hunter2": true,
    "own:aGk=": true,
  };
  for (const [text, isSecret] of Object.entries(cases)) {
    const [stage] = parsePipeline(text);
    const manifest = stage.name === "own" ? defaultManifest("own") : parseManifest(
      Deno.readFileSync(`${galleryFolder(stage.name as "sort")}/manifest.yaml`),
      "manifest.yaml",
    );
    strictEqual(hasSecret(argvOf(stage, manifest), manifest), isSecret, text);
  }
});
