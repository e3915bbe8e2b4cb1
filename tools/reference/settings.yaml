# The meaning of each key of lux9.yaml, in the order of docs/reference/settings.md. Links start from that page.

listen: The [addresses for 9P clients](configuration.md#listeners)

http: The [addresses for HTTP clients](http.md)

mounts: The [sources of the tree's files](configuration.md#mounts)
mounts[].at: The path in the tree
mounts[].host: A folder of the machine
mounts[].volume: A volume, which is created if it is missing
mounts[].durable: Makes closing a written file wait for the disk
mounts[].mem: Keeps files in memory
mounts[].mem.bytesMax: Their size limit, counting about 900 more bytes for each file
mounts[].import: The address of a 9P server
mounts[].aname: The tree to ask that server for
mounts[].bind: Another path of this tree
mounts[].isolated: Runs a `host` or `mem` mount in its own process
mounts[].order: The mount's place in a union
mounts[].create: Stores the union's new files here
mounts[].skipAway: Leaves this member out of its union [while it is away](../how-to/deployment.md#when-a-member-of-a-union-is-away)

retention: How long [history is kept](volumes.md#space)
retention.everything: Days for which every version is kept
retention.hourly: Days for which one state per hour is kept
retention.daily: Days for which one state per day is kept
retention.bytesMax: The size limit of a volume's history

volumes: Volumes to create if they are missing
volumes[].volume: The name
volumes[].retention: Overrides `retention` for this volume
volumes[].retention.everything: Days for which every version is kept
volumes[].retention.hourly: Days for which one state per hour is kept
volumes[].retention.daily: Days for which one state per day is kept
volumes[].retention.bytesMax: The size limit of a volume's history

copies: Settings for [replicas that are behind](copies.md#copies-that-are-behind)
copies.days: Days for which changes are kept for them

merge: Globs of the files whose future edits are [merged as text](copies.md#merging-texts). The last match wins, and `!` excludes

local: The [unsynced directories](mesh.md#folders-that-stay-on-one-node)
local[].volume: Their volume
local[].folders: Their globs

folders: The [synced folders](folders.md)
folders[].folder: The folder of the machine
folders[].path: Its path in the tree
folders[].direction: Which way changes go
folders[].paused: Suspends syncing
folders[].thin: Makes it a [thin folder](../how-to/thin-folders.md)
folders[].allowPlainCopy: Accepts a copy of an encrypted folder in a data directory that is not encrypted
folders[].backup: Makes it a [backup folder](vaults.md#backup-folders)
folders[].backup.exclude: Patterns to leave out, as in `.gitignore`
folders[].backup.excludeCaches: Leaves out directories that are tagged as caches
folders[].backup.includeIgnored: Directories, from the top of the folder, whose `.lux9ignore` files [do not apply to this backup](vaults.md#synced-folders-inside-a-backup)
folders[].backup.twoWay: Accepts other machines' changes

links: The [synced dotfiles](../how-to/dotfiles.md)
links[].file: The path on the machine
links[].from: Its path in the tree
links[].recipe: A recipe that computes it instead
links[].trusted: Applies incoming changes without approval

mesh: How this node connects to [the mesh](mesh.md)
mesh.listen: Addresses to listen on, as `tcp!HOST!PORT`
mesh.announce: Addresses at which others can reach it
mesh.relay: Carries traffic between other nodes
mesh.discover: Searches the local network
mesh.upnp: Asks the router to forward the port
mesh.tpm: The TPM device for [attestation](attestation.md)
mesh.bytesPerSecond: Limits the sync traffic of each connection
mesh.limitLan: If false, exempts the local network from that limit
mesh.limitBuckets: Applies that limit to uploads to buckets

shares: The [volumes that this node shares](mesh.md#shares-in-lux9yaml)
shares[].volume: The name
shares[].with: The nodes that get it
shares[].readOnly: Keeps them from changing it
shares[].require: The attestation that they need

subscriptions: The [shared volumes to replicate](mesh.md#subscriptions-in-lux9yaml)
subscriptions[].volume: The name in the mesh
subscriptions[].as: The name on this node
subscriptions[].at: The path in the tree
subscriptions[].contents: Whether to fetch all contents, or those that are read
subscriptions[].paused: Suspends syncing
subscriptions[].receiveOnly: Only receives changes

export: The [paths that other nodes may access](configuration.md#exports)
export[].path: The file or directory
export[].to: The nodes that may read it
export[].write: Lets them change it
export[].compute: Lets them run translators on it
export[].require: The [attestation](attestation.md) that they need

allow: What a node, `user:NAME` or `srv:NAME` [may use here](../how-to/net.md#the-key-allow)
allow.*.net: Addresses to connect to
allow.*.listen: Addresses to listen on
allow.*.cpu: Lets it run commands
allow.*.dev: Devices by name, each with `read` or `write`

cpu: Limits for [other nodes' commands](../how-to/cpu.md#limits)
cpu.jobs: The number of jobs at once
cpu.limits: The limits of each job
cpu.limits.memory: Memory, as a size
cpu.limits.processes: The number of processes
cpu.limits.cpu: Percent of one core

users: Users beside the machine's own. Changing the owner's name or primary group needs a restart
users.*.uid: The user's number
users.*.groups: The user's groups

groups: Further groups, each with its number

quotas: The [quotas and priorities](policies.md#quotas)
quotas.volumes: Limits by volume
quotas.volumes.*.bytes: The size of its files
quotas.volumes.*.files: The number of its files
quotas.users: Limits by user, `node:NAME` or `srv:NAME`
quotas.users.*.bytes: The size of the user's files
quotas.users.*.files: The number of the user's files
quotas.users.*.priority: One of `high`, `normal` and `low`
quotas.users.*.requests: Requests per second
quotas.users.*.bandwidth: Bytes per second
quotas.users.*.compute: Translator time per minute

audit: The [audit log](policies.md#the-audit-log)
audit.owner: If false, leaves out the owner's changes to files
audit.fileBytes: The size of each log file
audit.files: The number of log files

computed: Settings for computed files
computed.stat: Whether `stat` [waits for their length](mounting.md#files-of-unknown-length), as it does by default

registries: The [package repositories](../how-to/registry.md) that you trust
registries.*.source: The repository's location
registries.*.root: Its fingerprint

translators: Installed packages, as `lux9 registry install` pins them

translatorsFrom: The [members whose translators are installed](../how-to/registry.md#translators-for-your-own-mesh)

servers: The [servers to run](hosting.md#the-key-servers)
servers.*.module: A TypeScript module
servers.*.exec: A program and its arguments
servers.*.builtin: A server that comes with Lux9
servers.*.version: The code's digest, which `lux9 server add` writes
servers.*.at: The path in the tree
servers.*.aname: The tree to ask the server for
servers.*.plainFiles: Declares that it serves only regular files of this machine
servers.*.options: The server's own options
servers.*.liveOptions: Passes on changed options without a new process
servers.*.needs: Servers that start first
servers.*.lazy: Starts it on first access
servers.*.idleSeconds: Stops it after this time without use
servers.*.hangSeconds: Kills it after this time without a response
servers.*.spare: Keeps a standby process
servers.*.probation: Seconds in which a crash undoes a swap
servers.*.openTo: Lets `peers` or `translators` reach its files
servers.*.grants: What it may use
servers.*.grants.read: Paths of the machine to read
servers.*.grants.write: Paths of the machine to write
servers.*.grants.devices: Device files
servers.*.grants.connect: Addresses to connect to
servers.*.grants.listen: Addresses to listen on
servers.*.grants.network: The whole network
servers.*.grants.unconfined: Runs it without a sandbox
servers.*.grants.tree: Parts of the tree
servers.*.grants.tree[].path: The path to read
servers.*.grants.tree[].write: Allows writing too
servers.*.grants.secrets: The names of secrets
servers.*.limits: Its resource limits
servers.*.limits.memory: Memory, as a size
servers.*.limits.processes: The number of processes
servers.*.limits.cpu: Percent of one core

withoutLandlock: Servers that may run [without Landlock](requirements.md#servers-without-landlock)

devices: The [devices in `/dev`](devices.md)
devices.*.driver: The kind of device
devices.*.device: The machine's device file
devices.*.line: The serial line's settings
devices.*.write: Makes a block device writable
devices.*.address: The address for Modbus over TCP
devices.*.id: The Modbus unit
devices.*.timeoutMs: How long to wait for its reply
devices.*.registers: Its values, by file name
devices.*.registers.*.coil: A coil's address
devices.*.registers.*.discrete: A discrete input's address
devices.*.registers.*.holding: A holding register's address
devices.*.registers.*.input: An input register's address
devices.*.registers.*.id: Another unit for this value
devices.*.registers.*.type: The number format
devices.*.registers.*.words: The order of its 16-bit words
devices.*.registers.*.scale: A factor for the value
devices.*.registers.*.unit: The text after the value
devices.*.registers.*.write: Allows writing
devices.*.registers.*.min: The lowest value to write
devices.*.registers.*.max: The highest value to write

notify: How the node [reports problems](status.md#notifications)
notify.command: A command to run
notify.url: A URL to post to
notify.format: The format of that post
notify.afterSeconds: How long a problem must last
notify.heartbeat: A monitor's URL to call regularly
notify.heartbeatSeconds: The time between those calls

outbound: Settings for [the node's HTTP requests](configuration.md#proxy-and-certificates), which only the owner can read
outbound.proxy: The proxy's URL
outbound.noProxy: Hosts to reach directly
outbound.certificates: Further certificates to trust
outbound.certificates[].endpoint: The server's URL
outbound.certificates[].file: The PEM file

update: How the node [installs releases](../how-to/updates.md)
update.channel: Which releases it takes
update.root: The fingerprint from `lux9 release init`
update.lagHours: How long `stable` waits after publication
update.timeoutSeconds: How long a new version may take to become healthy
update.soakSeconds: How long it must stay healthy
update.checks: Commands or reads that must succeed
update.checks[].read: A path of the tree to read
