/** The files and signals by which the builder of an image, the first process and the node work together. */

/** In the initramfs. */
export const PROGRAM = "/opt/lux9";
export const IMAGE_FILE = "/etc/lux9-image.json";
export const MODULES_FOLDER = "/lib/modules";

/** The ext4 file system with this label is mounted on `DISK`. */
export const DISK_LABEL = "lux9";
export const DISK = "/disk";
export const HOME = `${DISK}/home`;
export const NAME_FILE = `${DISK}/name`;
/** Becomes the home's lux9.yaml at the first start. */
export const FIRST_CONFIG_FILE = `${DISK}/first.yaml`;
/** Its time of modification is the last time that the machine knew. */
export const CLOCK_FILE = `${DISK}/clock`;
/** Removed when the node has joined. */
export const INVITATION_FILE = `${DISK}/invitation`;

/** The first process writes this file, and names it to the node in the variable LUX9_MACHINE. */
export const STATUS_FILE = "/run/machine.json";

/** With a TPM, the first process names a folder with these files in this variable. */
export const MEASURED_VARIABLE = "LUX9_MEASURED";
export const MEASURED_FILES = { socket: "socket", log: "log.json" } as const;

/** Signals to the first process. The kernel sends SIGINT for Ctrl-Alt-Del. */
export const POWER_SIGNALS = { reboot: "SIGINT", poweroff: "SIGUSR2" } as const;
export type PowerAction = keyof typeof POWER_SIGNALS;

/** The contents of `IMAGE_FILE`. */
export interface Image {
  readonly version: string;
  readonly kernel: string;
  readonly builtMs: number;
  readonly drivers: DriverIndex;
}

/** The kernel modules in `MODULES_FOLDER`, each as NAME.ko. */
export interface DriverIndex {
  /** For each module, the modules to load before it. */
  readonly needs: Readonly<Record<string, readonly string[]>>;
  /** A glob for the `modalias` of devices, and the module that drives them. */
  readonly aliases: readonly (readonly [string, string])[];
  /** Modules that no device asks for, such as file systems. */
  readonly always: readonly string[];
}
