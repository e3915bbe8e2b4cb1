import type { Command } from "../base/command_line/command.ts";
import { subcommand } from "../base/command_line/subcommands.ts";
import { defineBuild } from "./build.ts";
import { defineRun } from "./run.ts";

export function define(command: Command): void {
  command.details(`
An image boots a machine that runs only Lux9. It has no shell: the admins of
its mesh give it any command by --addr 'mesh!NAME'.

Examples:
  lux9 image build --join "$(lux9 invite)" --name box
  lux9 image run
  lux9 status --addr 'mesh!box'
  echo reboot | lux9 put --addr 'mesh!box' - /machine/ctl`);
  defineBuild(subcommand(command, "build", "make a kernel with an initramfs, and a disk image"));
  defineRun(subcommand(command, "run", "start an image in QEMU"));
}
