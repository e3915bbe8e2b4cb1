/** aarch64 from the network by U-Boot, with the lines of the manual, on a board whose clock is unset. */
import assert from "node:assert/strict";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { pressPowerButton } from "../../cli/machine/qemu.ts";
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { Box, boxMissing } from "./box.ts";

const U_BOOT = "/usr/lib/u-boot/qemu_arm64/u-boot.bin";
const HOST = "192.168.7.1";
/** DHCP and TFTP. The argument is the folder to serve. */
const BOOT_SERVER = `ip tuntap add tap0 mode tap; ip address add ${HOST}/24 dev tap0; ip link set tap0 up
exec dnsmasq --no-daemon --conf-file=/dev/null --log-facility=- --port=0 --interface=tap0 --leasefile-ro --no-ping \\
  --dhcp-range=192.168.7.10,192.168.7.20 --dhcp-option=option:ntp-server,${HOST} --enable-tftp --tftp-root="$0" 2>&1`;
/** RFC 4330: version 4, mode 4, stratum 1, the request's time as the origin, and seconds since 1900. */
const TIME_SERVER =
  `const socket = (await import("node:dgram")).createSocket("udp4", (message, { port, address }) => {
  message.copyWithin(24, 40).set([4 << 3 | 4, 1]);
  message.writeUInt32BE(Date.now() / 1000 + 2208988800 >>> 0, 40);
  socket.send(message, port, address);
}).bind(123, "${HOST}")`;
const missing = await boxMissing("qemu-system-aarch64", U_BOOT, "dnsmasq", "/dev/net/tun", "npm", "python3");

interopTest("an image for aarch64 boots from the network", missing, async (t) => {
  await using lab = await Lab.start(["alpha"]);
  const box = new Box(lab.nodes[0], "aarch64");
  await box.build("devices: {sys: {driver: sys}}\n", "--module", "dummy");
  await using bootServer = box.start("sh", "-ec", BOOT_SERVER, box.image);
  await bootServer.says(/TFTP root/);
  await using _timeServer = box.start(Deno.execPath(), "eval", "--no-config", TIME_SERVER);
  const monitor = `${box.folder}/monitor`;
  await using machine = box.boot(
    U_BOOT,
    "tap,ifname=tap0,script=no,downscript=no",
    "-rtc",
    "base=2000-01-01",
    "-monitor",
    `unix:${monitor},server=on,wait=off`,
    "-machine",
    "acpi=off",
  );

  // The key waits in the serial port, and stops the boot from the disk.
  await machine.says(/U-Boot \d/);
  await machine.type(" ");
  const manual = Deno.readTextFileSync(`${PROGRAM_ROOT}/docs/how-to/image.md`);
  for (const line of /^setenv autoload[^`]*(?=\n`)/m.exec(manual)![0].split("\n")) {
    await machine.says(/=> /);
    await machine.type(`${line}\n`);
  }

  await t.step("it sets its clock from the disk, and then from the time server", async () => {
    await machine.says(/Set the clock to .* from the disk/);
    await machine.says(/Set the clock to .* from the time server/);
  });

  await t.step("it joins, and serves a volume and a confined driver", async () => {
    await machine.says(/serves your tree/);
    await box.put("kept\n", "/data/note");
    assert.equal(await box.run("cat", "/data/note"), "kept\n");
    assert.match(await box.run("ls", "/dev/sys"), /memory/);
    assert.match(await box.run("cat", "/machine/log"), /arm64[^]*dummy0/);
  });

  await t.step("the power button shuts it down", async () => {
    await Promise.all([pressPowerButton(monitor), machine.says(/Powering off[^]*Unmounted the disk/)]);
    assert.equal((await machine.process.status).code, 0);
  });
});
