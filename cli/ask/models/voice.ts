import { NineError } from "../../../os/mod.ts";
import { findTool } from "../../system_tools.ts";
import type { Models } from "./runtime.ts";
import { SAMPLES_A_SECOND, SECONDS_MAX, speechIn } from "./wav.ts";

const FILE_BYTES_MAX = 50_000_000;
/** Whisper hears words in silence. */
const LOUDNESS_MIN = 0.002;

/** The words of a recording. Formats other than WAV need ffmpeg. */
export async function transcribe(models: Models, path: string): Promise<string> {
  if (!models.has("voice")) {
    throw new NineError("ENOENT", "--voice needs a model: lux9 ask --install voice fetches it");
  }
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
  const loudness = Math.sqrt(samples.reduce((sum, sample) => sum + sample * sample, 0) / samples.length);
  if (!(loudness >= LOUDNESS_MIN)) throw new NineError("EINVAL", `${path} is silent: check the microphone`);
  const text = new TextDecoder().decode(await models.run("voice", new Uint8Array(samples.buffer)));
  return text.trim().replace(/(?<=\w),? dot (?=\w)/gi, ".");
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
