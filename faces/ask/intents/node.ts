import type { Intent } from "./intent.ts";

export const NODE: readonly Intent[] = [{
  run: "status",
  says: "Show the state of the node",
  cues: `status +, status daemon +, asks daemon, asks everything|thing status|good, asks event,
    asks memory|connections|load`,
  examples: `is the node running | status | how are things | is lux9 up | is everything all right
    what state is the node in | give me a summary | how long has it been running | how much memory does the node use
    all good | are you there | how is it going`,
}, {
  run: "status --short",
  says: "Say whether all is in sync and backed up",
  cues: "asks =backed|=safe ++, asks =everything|=all caughtup ++",
  examples: "is everything backed up | is all in sync and backed up | is everything safe",
}, {
  run: "up --detach",
  says: "Start the node in the background",
  undo: { run: "down" },
  cues: "start daemon|=node +, start background, =wake +, start !@other !@server !@path +",
  examples:
    `start the node | launch lux9 in the background | bring the daemon up | turn it on | get the node running
    wake up`,
}, {
  run: "down",
  says: "Stop the node",
  undo: { run: "up --detach" },
  cues: "shutdown +, shutdown|stop daemon|=node +, stop -, restart daemon",
  examples: "stop the node | shut down lux9 | turn the daemon off | quit cleanly | power down for the night",
}, {
  run: "init",
  says: "Set this machine up, by a few questions",
  undo: { never: "it shows its own plan, and asks before it applies it" },
  cues: "firsttime ++, =setup|=init +, =set up daemon|self|me|thing +, help =set|start|started",
  examples:
    "help me set this up | I am new here, get me started | first time setup | start lux9 at login | walk me through the setup",
}, {
  run: "ps",
  says: "List the services and Workers, and why they last died",
  cues: "asks process +, =ps ++, process, asks what =running +, asks crash|die|restarted",
  examples:
    "which processes are running | list the workers | did anything crash | show the services | what is running inside the node",
}, {
  run: "top",
  says: "Show nodes, transfers, servers and events, live",
  cues: "watch +, watch|follow transfer|event|node|everything|mesh +, asks transfer|throughput|traffic +",
  examples:
    "show a live dashboard | monitor the node in real time | watch the transfers | something like htop | what is going on right now",
}, {
  run: "doctor",
  says: "Check this machine and the node",
  cues: `diagnose ++, check daemon|self|setup|trouble|everything +, trouble +, healthy|health +,
    missing|installed fuse|anything|everything, trouble install|setup|machine +`,
  examples:
    `run diagnostics | something is wrong, check my setup | is this machine set up correctly | health check
    troubleshoot the node | nothing works | check whether everything that is needed is installed
    something is fishy with my install`,
}, {
  run: "advise",
  says: "List what needs attention, each with a command",
  cues:
    "advice ++, asks anything|any trouble|fix|do +, trouble, asks only|single one copy, asks safe file|data +",
  examples:
    `any advice | what should I fix | is there anything I should worry about | do you have recommendations
    what needs my attention | are there problems | is my data safe | how can I improve my setup
    what would you change about my setup | am I doing anything wrong | could I lose data`,
}, {
  run: "undo",
  says: "Take back the last plan that ran",
  undo: { never: "it is an undo itself" },
  cues: `undo !config +, =oops|=whoops !@path +,
    undo|restore last|that|just command|action|thing|step|did|operation|change !@path !config +,
    ^undo !config !@path !agent +`,
  examples: `undo that | take back the last thing | undo what you just did | reverse the last command
    that was a mistake, undo | scratch that | oops`,
}, {
  run: "serve LOCAL PLACE",
  says: "Show the folder LOCAL at PLACE in the tree",
  undo: "configuration",
  cues:
    `serve ++, serve @local +, =add|share|mount|appear|visible|available @local|folder tree|at +, =add|expose @local,
    appear|visible|available|show|accessible @local @path ++`,
  examples: `serve LOCAL at FOLDER | add my folder LOCAL to the tree | make LOCAL appear in the tree
    expose a directory of this machine`,
}, {
  run: "mount LOCAL",
  says: "Mount the tree on the folder LOCAL",
  undo: { run: "umount LOCAL" },
  cues: "mount +, mount @local|tree +, =mount +",
  examples:
    `mount the tree at LOCAL | I want to use the files in my file manager | make it appear as a normal folder
    mount lux9 on LOCAL | use my files from my editor like ordinary ones`,
}, {
  run: "umount LOCAL",
  says: "Unmount the tree from LOCAL",
  undo: { never: "lux9 mount mounts it again" },
  cues:
    `unmount ++, unmount @local +, remove|stop|disconnect =mount +, remove|stop|disconnect|undo mount @local +,
    remove|stop|disconnect|undo =mount ++`,
  examples: "unmount LOCAL | eject the mounted folder | detach the tree from LOCAL",
}, {
  run: "plan",
  says: "Show what lux9.yaml would change",
  cues:
    "preview config ++, preview apply +, check|compare config +, preview, asks edited|tweaked|changed|new config +",
  examples: `what would my config change | preview the configuration | dry run of the new settings
    check my edits to the config before applying | I tweaked the config, what will it do`,
}, {
  run: "apply",
  says: "Put lux9.yaml into force",
  undo: { never: "lux9 rollback goes back to the configuration before" },
  cues: "apply config ++, =apply +, edited|compare|update|use|live config",
  examples: `apply the configuration | reload the config | I edited the settings, make them take effect
    activate my changes | make the new config live`,
}, {
  run: "rollback",
  says: "Go back to the previous configuration",
  undo: "configuration",
  cues: `restore|undo config ++, lost|previous config +, =rollback !@path !@time, config @time +,
    trouble|error config after|since|new, restore|undo config change|last|edit ++`,
  examples: `go back to the previous configuration | undo my last config change | revert the settings
    the new config broke things, roll it back | my settings were better TIME`,
}, {
  run: "rollback --list",
  says: "List the earlier configurations",
  cues: "asks config history|previous|=generations +, history config +",
  examples: "list earlier configurations | show the history of the config",
}, {
  run: "ns",
  says: "List the mounts of the tree",
  cues: "asks namespace ++, namespace",
  examples: "what is mounted where | show the mount table | list the binds | how is the tree put together",
}, {
  run: "bind PATH PLACE",
  says: "Show PATH at PLACE too",
  undo: { run: "unmount PATH PLACE" },
  cues: "=bind|alias|overlay|union ++, appear|visible|symlink|shortcut|mount @paths +",
  examples: "bind FOLDER to FOLDER | make FOLDER also appear at another path | an alias for FOLDER",
}, {
  run: "import ADDRESS PLACE",
  says: "Mount the 9P server ADDRESS at PLACE",
  undo: { run: "unmount ADDRESS PLACE" },
  cues: "import|mount|connect @address ++, import|mount|connect remote|9p +",
  examples: "import ADDRESS at FOLDER | mount a remote 9p server in the tree",
}, {
  run: "unmount PATH",
  says: "Remove the bind or import at PATH",
  needs: "mount",
  undo: { never: "lux9 bind or lux9 import makes it again" },
  cues: "unmount @path +, remove|undo =bind|import ++, unbind ++",
  examples: "remove the bind at FOLDER | unmount FOLDER from the tree | drop the import",
}, {
  run: "trace",
  says: "Print the 9P messages between a client and the node",
  cues: "9p message|traffic|request|protocol +, =trace|sniff !@path +, protocol|wire debug|show",
  examples: "trace the 9p messages | debug the protocol traffic",
}, {
  run: "open",
  says: "Open the node's page in a browser",
  cues: "browser ++, =open|show|start browser +, =open dashboard|interface +",
  examples: `open the web page | show it in my browser | is there a graphical interface | launch the web ui
    I would rather click than type`,
}, {
  run: "token create [--user USER] [--scope SCOPE] [--expires SPAN]",
  says: "Make a token for HTTP",
  undo: { never: "lux9 token revoke ends a token" },
  cues: `make|=get|give|need token +, token !asks +, access|allow http|api|webdav|script|app +,
    token http|script|job|app|curl +`,
  examples: `create a token | I need an api key for my script
    generate a read-only token for FOLDER that expires in SPAN | credentials for webdav
    my script has to authenticate over http`,
}, {
  run: "token ls",
  says: "List the tokens and browser sessions",
  cues: "asks token +, asks =tokens ++, who logged|signed +",
  examples: "list the tokens | which api keys exist | who is logged in",
}, {
  run: "token revoke ID",
  says: "End the token ID",
  undo: { never: "a revoked token never works again" },
  cues: "revoke|remove|stop|deny|lost|expire token ++",
  examples: "revoke the token | my api key leaked | delete the token of the laptop",
}, {
  run: "share-link PATH [--expires SPAN]",
  name: "share-link create PATH",
  says: "Make a link by which anybody can read PATH",
  undo: { never: "lux9 share-link revoke ends a link" },
  cues:
    `link|url @path +, share|make|public|send|download link|url @path|@span +, share link|url +, public link|url +,
    share|upload|give|show outsider @path +, send|mail|email @path !@local !@node +, let @path browser +`,
  examples: `make a public link to FILE | share FILE by a link that expires in SPAN
    give me a url for FOLDER that I can send to a friend | send FILE to someone without an account`,
}, {
  run: "share-link ls",
  says: "List the share links",
  cues: "asks =links|=urls +, asks share|shared|public =links +, asks public +",
  examples: "list my share links | which public links are active",
}, {
  run: "share-link revoke ID",
  says: "End the share link ID",
  undo: { never: "a revoked link never works again" },
  cues: "revoke|remove|stop|expire link|url ++, revoke|remove|stop|expire share|public link|url +",
  examples: "revoke the share link | disable the public link to FILE",
}, {
  run: "certificate",
  says: "Show the mesh's authority for HTTPS",
  cues: "certificate|cert|https|tls|ssl ++",
  examples: "show the certificate | my browser does not trust https",
}, {
  run: "mcp serve",
  says: "Serve the tree to an AI agent on the standard input and output",
  undo: { never: "lux9 mcp undo takes back an agent's changes" },
  cues: "agent +, agent allow|connect|serve|access|start +",
  examples: "let an ai agent use my files | start the mcp server",
}, {
  run: "mcp sessions",
  says: "List the sessions of agents, with their changes",
  cues: "asks agent +, asks agent compare|change|did|session +",
  examples: "what did the agent change | list the ai sessions",
}, {
  run: "mcp undo ID",
  says: "Take back the changes of the agent's session ID",
  undo: { never: "it is an undo itself" },
  cues: "undo|restore|lost agent ++",
  examples: "undo what the agent did | revert the changes of the ai",
}, {
  run: "policy explain USER ACTION PATH",
  says: "Show which rule decides whether USER may ACTION PATH",
  cues: "asks policy +, asks access|can|may @other|user|guest @path, policy @path +, who can @path +",
  examples:
    "which rule decides about FILE | may the user read FILE | is the guest allowed to write to FOLDER | who can read FILE",
}, {
  run: "policy test",
  says: "Check the policies, and run their expectations",
  cues: "check policy ++, policy",
  examples: "test the policies | are my access rules valid",
}, {
  run: "quota",
  says: "Show the limits of users and volumes",
  cues: "asks limit ++, limit",
  examples: "show the quotas | what are the limits | how much of the quota is used",
}, {
  run: "quota LIMITED BOUND",
  says: "Set a limit: LIMITED BOUND",
  undo: "configuration",
  cues: "limit @size ++, limit !asks +, give|allow @size +, bandwidth +, @size @other|user|@volume|@node +",
  examples: `limit the user to SIZE | set a quota of SIZE on VOLUME | throttle the bandwidth of NODE
    cap how much VOLUME may grow`,
}, {
  run: "audit verify",
  says: "Check the hash chain of the audit log",
  cues: "=audit log|trail|chain +, =audit, tampered|tamper log +",
  examples: "verify the audit log | has anyone tampered with the audit trail",
}, {
  run: "home encrypt",
  says: "Encrypt the node's home",
  undo: { never: "the plain files are removed" },
  cues: "encrypt ++, encrypt home|disk|daemon|everything +, protect theft|steal|stolen",
  examples: `encrypt my data at rest | protect the home with a passphrase | turn on encryption
    nobody should be able to read my files if this laptop is stolen`,
}, {
  run: "home unlock",
  says: "Unlock the encrypted home",
  undo: { never: "lux9 home lock locks it again" },
  cues: "unlock|decrypt ++",
  examples: "unlock my home | open the encrypted home with my passphrase",
}, {
  run: "home lock",
  says: "Lock the encrypted home",
  undo: { never: "lux9 home unlock asks for the key" },
  cues: "=lock home +",
  examples: "lock the encrypted home",
}, {
  run: "home status",
  says: "Show whether the home is encrypted and locked",
  cues: "asks encrypt ++",
  examples: "is my data encrypted | is the home locked",
}, {
  run: "vault add VOLUME VAULT",
  says: "Keep an encrypted copy of the volume VOLUME in VAULT",
  undo: { never: "lux9 vault rm stops it" },
  cues:
    `vault +, make|backup|copy|subscribe|upload vault +, encrypt|backup @volume @local +, encrypt backup|copy ++,
    vault @local ++, encrypt backup|copy @local ++, upload|make encrypt backup|copy @local ++, backup !asks, backup @node +`,
  examples:
    "keep an encrypted copy of VOLUME on my usb disk | add a vault at LOCAL | back up VOLUME to an external drive",
}, {
  run: "vault ls",
  says: "List the vaults",
  cues: "asks vault ++, asks backup +, =backups",
  examples:
    "list the vaults | where are my encrypted copies | how recent is my backup | are the backups current",
}, {
  run: "vault sync [NAMEDVOLUME]",
  says: "Bring the vaults up to date now",
  undo: { never: "a vault keeps what it was sent" },
  cues: "sync|update|refresh vault ++, sync|update|refresh|run|start|now backup +",
  examples: "update the vault now | sync my encrypted backup",
}, {
  run: "vault rm VOLUME VAULT",
  says: "Stop keeping the volume VOLUME in VAULT; what is there stays",
  undo: { never: "lux9 vault add starts it again" },
  cues: "remove|stop|unwanted vault ++, stop backup ++",
  examples: "remove the vault LOCAL | stop the encrypted backup of VOLUME",
}, {
  run: "vault check [NAMEDVOLUME] [VAULT]",
  says: "Rehearse a restore from the vault [VAULT]",
  cues: "check|damage vault ++, check backup restore +, check|damage|test|work backup ++",
  examples: "check the vault | can my encrypted backup be restored",
}, {
  run: "vault restore VAULT",
  says: "Bring a volume back from the vault VAULT",
  undo: { never: "lux9 volume rm deletes a volume" },
  cues: "restore vault ++, restore backup @local|disk ++",
  examples: "restore from the vault | recover my volume with the paper key",
}, {
  run: "link LOCAL",
  says: "Keep LOCAL the same on your machines",
  undo: "configuration",
  cues: "dotfile|@dotfile ++, dotfile|@dotfile sync|link|share|same|keep ++, link @local +, sync @dotfile ++",
  examples: "sync my dotfiles | keep my bashrc the same on all machines | link LOCAL",
}, {
  run: "link ls",
  says: "List the linked files, and the changes that wait",
  cues: "asks dotfile|linked ++",
  examples: "which dotfiles are linked | are changes to my dotfiles waiting",
}, {
  run: "link rm LOCAL",
  says: "Stop keeping LOCAL the same on your machines; the file stays",
  undo: "configuration",
  cues: "stop|unlink dotfile|@dotfile ++, stop dotfile|@dotfile sync|link ++",
  examples: "stop syncing my bashrc | unlink the dotfile LOCAL",
}, {
  run: "link approve",
  says: "Let in the changes that other nodes made to linked files",
  undo: { never: "the replaced files stay in history" },
  cues: "approve ++, approve|accept dotfile|@dotfile|link ++",
  examples: "approve the changes to my dotfiles | accept the waiting bashrc",
}, {
  run: "demo",
  says: "Show three nodes at work, in a temporary folder",
  cues: "=demo|demonstration|tour ++",
  examples: "run the demo | give me a tour",
}, {
  run: "version",
  says: "Print the versions of Lux9 and its parts",
  cues: "asks release !@path +, release daemon !@path, =version !@path, which|what =lux9|deno !status +",
  examples: "which version is this | what version of lux9 am I running | print the version number",
}, {
  run: "help",
  says: "List the commands",
  cues: "help, asks help",
  examples: "help | what can you do | list the commands",
}, {
  run: "completions SHELL",
  says: "Print a script that completes commands in SHELL",
  cues: "completion|autocomplete|autocompletion|tab ++",
  examples: "set up tab completion for bash | autocomplete in zsh",
}, {
  run: "uninstall",
  says: "Remove the program, and list what stays",
  undo: { never: "the program has to be installed again" },
  cues: "uninstall !translator !registry ++, remove =lux9|program|software +",
  examples: "uninstall lux9 | remove the program from this machine",
}];
