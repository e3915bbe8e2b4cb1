/** `./lux9 task audit` checks the packages of deno.lock against npm's advisories. Without an answer, it is a named skip. */
const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
  // With this option, Deno exits with 0 if the service fails, and says so only in a line of text.
  args: ["audit", "--ignore-registry-errors"],
  env: { NO_COLOR: "1" },
}).output();
const said = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("");
const failure = /^Failed to get data from the registry: (.*)/m.exec(said);
console.log(failure ? `SKIP deno audit: no audit service answers (${failure[1]})` : said.trimEnd());
Deno.exit(code);
