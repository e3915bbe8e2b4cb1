import process from "node:process";
import { NineError } from "../../../os/mod.ts";
import { findTool } from "../../base/system_tools.ts";
import { interruptible } from "../../base/interrupt.ts";
import { note } from "../../base/output.ts";
import { progress } from "../../base/terminal/mod.ts";
import { record } from "./recorder.ts";
import type { Models } from "./runtime.ts";
import { SAMPLES_A_SECOND, SECONDS_MAX, speechIn } from "./wav.ts";

const FILE_BYTES_MAX = 50_000_000;
/** Whisper hears words in silence. */
const LOUDNESS_MIN = 0.002;
/** Without a terminal, no key can end the recording. */
const UNATTENDED_SECONDS = 8;

/** The words of a recording, or else of the microphone. Formats other than WAV need ffmpeg. */
export async function transcribe(models: Models, path?: string): Promise<string> {
  if (!models.has("voice")) {
    throw new NineError("ENOENT", "--voice needs a model: lux9 ask --install voice fetches it");
  }
  const samples = path === undefined
    ? await interruptible(() => "Nothing was planned", listen)
    : await samplesOf(path);
  const loudness = Math.sqrt(samples.reduce((sum, sample) => sum + sample * sample, 0) / samples.length);
  if (!(loudness >= LOUDNESS_MIN)) {
    throw new NineError("EINVAL", `${path ?? "The recording"} is silent: check the microphone`);
  }
  const text = new TextDecoder().decode(await models.run("voice", new Uint8Array(samples.buffer)));
  return text.trim().replace(/(?<=\w),? dot (?=\w)/gi, ".");
}

/** Ends at Enter. */
async function listen(interrupted: AbortSignal): Promise<Float32Array> {
  const keys = Deno.stdin.isTerminal() ? process.stdin : undefined;
  const seconds = keys ? SECONDS_MAX : UNATTENDED_SECONDS;
  const path = await Deno.makeTempFile({ suffix: ".wav" });
  const stop = new AbortController();
  const end = () => stop.abort();
  const timer = setTimeout(end, seconds * 1000);
  keys?.once("data", end);
  progress.end();
  note(keys ? "Listening: speak, then press Enter" : `Listening for ${seconds} s`);
  try {
    await record(path, AbortSignal.any([stop.signal, interrupted]));
    interrupted.throwIfAborted();
    return speechIn(await Deno.readFile(path))?.slice(0, SECONDS_MAX * SAMPLES_A_SECOND) ??
      new Float32Array();
  } finally {
    clearTimeout(timer);
    keys?.off("data", end).pause();
    await Deno.remove(path);
  }
}

async function samplesOf(path: string): Promise<Float32Array> {
  const { size, isFile } = await Deno.stat(path);
  if (!isFile || size > FILE_BYTES_MAX) {
    throw new NineError(
      "EINVAL",
      `${path} is not a file of at most ${FILE_BYTES_MAX / 1e6} MB: record the request into one`,
    );
  }
  const samples = speechIn(await Deno.readFile(path)) ?? await decoded(path);
  if (samples.length > SECONDS_MAX * SAMPLES_A_SECOND) {
    throw new NineError("E2BIG", `${path} is longer than ${SECONDS_MAX} s: record only the request`);
  }
  return samples;
}

async function decoded(path: string): Promise<Float32Array> {
  const ffmpeg = findTool("ffmpeg");
  if (!ffmpeg) {
    throw new NineError("EINVAL", `${path} is not an uncompressed WAV file: convert it, or install ffmpeg`);
  }
  const format = ["-t", `${SECONDS_MAX + 1}`, "-ac", "1", "-ar", `${SAMPLES_A_SECOND}`, "-f", "f32le"];
  const args = ["-v", "error", "-i", `file:${path}`, ...format, "-"];
  const { success, stdout, stderr } = await new Deno.Command(ffmpeg, { args, stdin: "null" }).output();
  if (success) return new Float32Array(stdout.slice().buffer);
  throw new NineError(
    "EINVAL",
    `ffmpeg cannot read ${path}: ${new TextDecoder().decode(stderr).trim().slice(0, 300)}`,
  );
}
