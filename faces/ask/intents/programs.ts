import type { Intent } from "./intent.ts";

export const PROGRAMS: readonly Intent[] = [{
  run: "server ls",
  says: "List the servers",
  cues: "asks =servers ++, asks server +, asks|status @server +",
  examples: "list the servers | which file servers are running | is SERVER up | state of the server SERVER",
}, {
  run: "server logs SERVER [--follow ?follow]",
  says: "Print the output, starts and exits of the server SERVER",
  cues: `log @server|server ++, why|error|process|crash|trouble @server ++, why|crash server, @server,
    asks log @server +`,
  examples: `show the logs of SERVER | why did SERVER crash | what has the server SERVER printed
    SERVER keeps dying, what does it say | what is SERVER complaining about`,
}, {
  run: "server restart SERVER",
  says: "Restart the server SERVER",
  undo: { never: "state that the server kept only in memory is lost" },
  cues: `restart @server|server ++, restart, stuck|hang|hung|frozen|unresponsive|kick @server|server +,
    restart trouble @server +, @server -`,
  examples: "restart SERVER | bounce the SERVER server | SERVER is stuck | reboot the server",
}, {
  run: "server stop SERVER",
  says: "Stop the server SERVER",
  undo: { run: "server start SERVER" },
  cues: "stop|shutdown|pause @server ++, stop|shutdown server",
  examples: "stop SERVER | shut down the SERVER server | turn SERVER off",
}, {
  run: "server start SERVER",
  says: "Start the server SERVER",
  undo: { run: "server stop SERVER" },
  cues: "start|resume @server ++, start server",
  examples: "start SERVER | bring the SERVER server up again | turn SERVER on",
}, {
  run: "server add NAME [LOCAL] --at SERVED",
  says: "Run the server NAME at SERVED",
  undo: "configuration",
  cues:
    "=add|install|host|deploy|run server +, key-value|queue|kv make|install +, key value store, =add|run server @local",
  examples:
    "add a server from LOCAL | host my server under the node | set up a key-value store | I need a message queue",
}, {
  run: "server new NAME",
  says: "Make a folder with a working server named NAME",
  undo: { never: "it writes outside the tree" },
  cues: "=write|scaffold|=new|create|own|develop|template server +",
  examples: "write a new file server | scaffold a server called something | I want to build my own server",
}, {
  run: "server swap SERVER [LOCAL]",
  says: "Replace the server SERVER by its new version",
  undo: { run: "server rollback SERVER" },
  cues: "swap|replace|update|deploy|hot-swap|redeploy @server|server ++",
  examples:
    "swap SERVER for the new version | upgrade SERVER without downtime | deploy the new code of SERVER",
}, {
  run: "server rollback SERVER",
  says: "Swap the server SERVER back to its previous version",
  undo: { never: "lux9 server swap brings the newer version back" },
  cues: "restore|undo|downgrade @server|server ++, restore|undo @server previous|release|history +",
  examples: "roll SERVER back | go back to the previous version of the server SERVER",
}, {
  run: "server rm SERVER",
  says: "Stop the server SERVER, and remove it from lux9.yaml",
  undo: "configuration",
  destroys: true,
  cues: "remove|uninstall|unwanted @server ++, remove|uninstall server +",
  examples: "remove the server SERVER | get rid of SERVER",
}, {
  run: "translator ls",
  says: "List the translators",
  cues: "asks translator ++, translator, asks format|conversion +",
  examples: "which translators are installed | list the modules | what formats can be converted",
}, {
  run: "translator install NAME",
  says: "Install the translator NAME",
  undo: { never: "lux9 translator rm removes it" },
  cues: "install translator +, =install translator ++",
  examples: "install the translator something | add a converter from the gallery",
}, {
  run: "translator new NAME --lang LANGUAGE",
  says: "Make a folder with the source of the translator NAME",
  undo: { never: "it writes outside the tree" },
  cues: "=write|scaffold|=new|create|own|develop|=make translator +",
  examples: "write a new translator in rust | create my own module",
}, {
  run: "translator build",
  says: "Build the translator in this folder",
  undo: { never: "it writes outside the tree" },
  cues: "=build|compile translator +",
  examples: "build my translator | compile the module",
}, {
  run: "translator test",
  says: "Run the cases of the translator in this folder",
  cues: "check translator +",
  examples: "test my translator",
}, {
  run: "translator inspect NAME",
  says: "Show the translator NAME, and its permissions",
  cues: "details|access|inspect translator +",
  examples: "inspect the translator | what permissions does this module want",
}, {
  run: "translator rm NAME",
  says: "Remove the translator NAME",
  undo: { never: "lux9 translator install installs it again" },
  cues: "remove|uninstall translator ++",
  examples: "remove the translator something | uninstall a module",
}, {
  run: "registry search [WORDS]",
  says: "Search the registries [for WORDS]",
  cues: "search registry|translator +, asks registry +, there translator for",
  examples: "search the registry for something | is there a package for something",
}, {
  run: "registry install NAME",
  says: "Show the publisher and rights of the package NAME, and install it",
  undo: { never: "lux9 registry rm removes it" },
  cues: "install registry +, =install",
  examples: "install the package something | get something from the registry",
}, {
  run: "registry update",
  says: "Install newer versions of the packages",
  undo: { never: "lux9 registry install takes an earlier version" },
  cues: "update registry|translator ++",
  examples: "update my packages",
}, {
  run: "dev ls",
  says: "List the devices and their states",
  cues: "asks sensor ++, asks =devices attached|plugged +, sensor, asks =devices",
  examples: "list the sensors | which serial devices are attached | is the meter working",
}, {
  run: "dev add NAME DRIVER [LOCAL]",
  says: "Run the driver DRIVER as /dev/NAME",
  undo: "configuration",
  cues: "make|connect|hook|mount|plugged sensor +",
  examples: "add a serial device | connect my modbus meter | show the temperature sensors as files",
}, {
  run: "exec -- COMMAND",
  says: "Run COMMAND in a sandbox",
  undo: { never: "the program's changes are its own" },
  cues: "sandbox +, run sandbox +, run safely|untrusted +, run program|script|command",
  examples:
    "run this program in a sandbox | execute a script in isolation | run something with a private view of the tree",
}, {
  run: "enter",
  says: "Run a shell in this project's workspace",
  undo: { never: "the program's changes are its own" },
  cues: "workspace ++, enter|shell project +",
  examples: "enter the workspace | open a shell for this project",
}, {
  run: "image build",
  says: "Build an image of a machine that is only Lux9",
  undo: { never: "it writes outside the tree" },
  cues: "bootable|appliance|initramfs|qemu|vm ++, make =image +",
  examples: "build a bootable image | make a virtual machine that runs only lux9",
}];
