/**
 * The process that runs a model, with the packages of runtime.json. Its arguments are the task and the model's folder.
 * `embeddings` reads a JSON list of sentences and writes their vectors; `voice` reads samples at 16 kHz and writes the text.
 * Numbers are 32-bit floats.
 */
import { basename, dirname } from "node:path";

const SENTENCES_AT_ONCE = 32;

const [task, folder] = Deno.args;
// By a variable, so that checking Lux9's types does not fetch the package.
const PACKAGE = "@huggingface/transformers";
const { env, pipeline } = await import(PACKAGE);
Object.assign(env, {
  allowRemoteModels: false,
  useFSCache: false,
  useBrowserCache: false,
  localModelPath: dirname(folder),
});
const options = {
  dtype: "q8",
  session_options: { intraOpNumThreads: Math.min(2, navigator.hardwareConcurrency) },
};
const input = new Response(Deno.stdin.readable);
const output = Deno.stdout.writable.getWriter();

if (task === "embeddings") {
  const embed = await pipeline("feature-extraction", basename(folder), options);
  const sentences: string[] = await input.json();
  for (let at = 0; at < sentences.length; at += SENTENCES_AT_ONCE) {
    const { data } = await embed(sentences.slice(at, at + SENTENCES_AT_ONCE), {
      pooling: "mean",
      normalize: true,
    });
    await output.write(new Uint8Array(Float32Array.from(data).buffer));
  }
} else {
  const transcribe = await pipeline("automatic-speech-recognition", basename(folder), options);
  const { text } = await transcribe(new Float32Array(await input.arrayBuffer()));
  await output.write(new TextEncoder().encode(text));
}
await output.close();
