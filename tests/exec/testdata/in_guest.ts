/** Prints how a command ends that starts more processes than its limit. Run it only in a guest. */
const { runScript } = await import(`${Deno.args[0]}/faces/sandbox/testing/sandboxed.ts`);
const script = "for i in $(seq 60); do sleep 1000 & echo $i; done; wait";
const { code, reason = "-", output } = await runScript(script, { limits: { processes: 10 } });
const started = Deno.uid() === 0 ? "" : `, started ${output.match(/^\d+$/gm)?.at(-1)}`;
console.log(`${code === 0 ? "succeeded" : "failed"}${started}: ${reason}`);
