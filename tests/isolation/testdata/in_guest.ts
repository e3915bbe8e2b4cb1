/** Runs hog.c under each limit, and prints what came of it. */
import { startConfined } from "/lux9/lib/supervisor/confine/mod.ts";

const home = Deno.makeTempDirSync();
const stateFolder = `${home}/state`;
Deno.mkdirSync(stateFolder);
const own = "/sys/fs/cgroup" + Deno.readTextFileSync("/proc/self/cgroup").trim().slice(3);
// The broker, on a kernel that is older than the test machine's.
for (const [where, path] of [["inside", stateFolder], ["outside", home]]) {
  const chmod = await startConfined({ name: "chmod", command: ["chmod", "750", path], descriptors: {}, home, stateFolder });
  console.log(`chmod ${where}: ${await chmod.exited}`);
}
for (const [limit, value] of [["memory", "16M"], ["processes", 5], ["cpu", 10]]) {
  const command = ["/guest/hog", limit];
  const hog = await startConfined({ name: "hog", command, descriptors: {}, home, stateFolder, limits: { [limit]: value } });
  const { holds, by } = hog.fences.fences[limit];
  if (limit === "cpu") {
    const stat = `${own}/srv-hog-${hog.pid}/cpu.stat`;
    while (by[0] === "cgroup" && !/nr_throttled [1-9]/.test(Deno.readTextFileSync(stat))) {
      await new Promise((wake) => setTimeout(wake, 100));
    }
    hog.signal("SIGTERM");
  }
  console.log(`${limit} ${holds} ${by.join("+")}: ${await hog.exited}`);
}
console.log("cgroups:", ...[...Deno.readDirSync(own)].filter((one) => one.isDirectory).map((one) => one.name));
