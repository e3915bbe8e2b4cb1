import type { Intent } from "./intent.ts";

const RESTORING = {
  cues: `restore +, restore @path ++, restore @time|@snapshot|snapshot +,
    restore @path @time|@snapshot|snapshot|previous +, lost @path +, lost file|folder, undo @path +,
    undo|download @path @time|@snapshot, @gone, release @path @time +, @path @time|@snapshot again|back|instead,
    @path from @time|@snapshot, previous @file +, lost|previous @path @time|@snapshot +, @path @time|@snapshot, @path -`,
  examples:
    `bring back FILE as it was TIME | restore FOLDER from the snapshot SNAPSHOT | I deleted FILE by mistake
    undelete FILE | revert FILE to the version from TIME | roll VOLUME back to SNAPSHOT | recover FILE
    I overwrote FILE and want the old one | put FOLDER back the way it was TIME | undo my changes to FILE
    go back to the previous version of FILE | I need FILE from TIME | make FOLDER look like it did TIME | FILE is ruined
    I liked the earlier FILE better | FILE was fine TIME | return FILE to its state of TIME | FILE disappeared`,
};

export const VOLUMES: readonly Intent[] = [{
  run: "restore RESTORED WHEN",
  says: "Bring back RESTORED [as it was at MOMENT]",
  needs: "volume",
  undo: { snapshot: "RESTORED" },
  destroys: true,
  ...RESTORING,
}, {
  run: "snapshot restore VOLUME MOMENT REWOUND",
  says: "Bring back REWOUND as it was at MOMENT",
  needs: "volume",
  undo: { snapshot: "RESTORED" },
  destroys: true,
  ...RESTORING,
}, {
  run: "restore",
  says: "List the files that were removed or replaced lately",
  cues: "=deleted|=removed|=overwritten =lately|=recently !@path ++, asks =deleted|=overwritten file !@path",
  examples: "which files were deleted lately | list recently removed files | what was overwritten recently",
}, {
  run: "history PATH",
  says: "List the versions of PATH",
  needs: "volume",
  cues:
    `history @path ++, history +, asks when|who compare|edit|edited|change|saved @path, release @path asks,
    compare @file +, lost @path, restore @file, asks previous @file, asks @file @time, log|change of|to @file, @file,
    asks who @file +, previous @file, many|often @file history`,
  examples:
    `show the history of FILE | which versions of FILE are there | who changed FILE | list older versions of FILE
    when was FILE edited | how has FILE changed over time | past revisions of FILE | is there an earlier version of FILE
    what happened to FILE | how many times was FILE saved | who has been editing FILE | older drafts of FILE
    what did I do to FILE`,
}, {
  run: "cat PAST",
  says: "Print an earlier version of the file",
  needs: "file",
  cues: `read|show @file @time|@snapshot +, asks look|say @file @time|@snapshot,
    asks was|were|did @file @time|@snapshot +`,
  examples: `what did FILE say TIME | show me FILE as of TIME | print FILE from the snapshot SNAPSHOT
    what did FILE look like TIME | what was in FILE TIME`,
}, {
  run: "snapshot create VOLUME NEWSNAPSHOT",
  says: "Make the snapshot NEWSNAPSHOT of the volume VOLUME",
  undo: { run: "snapshot rm VOLUME NEWSNAPSHOT" },
  cues: `make|save|download snapshot +, snapshot !asks !@snapshot +, backup +, backup @volume|volume|@folder,
    save|mark|remember|record|keep state|moment|now|current +, snapshot called|named|now,
    before i mess|break|experiment|try|change|start, about to do|try|make|change +, go|come|return later +,
    able restore|come|go|return ++`,
  examples:
    `take a snapshot | snapshot VOLUME | make a snapshot of VOLUME called something | create a restore point
    back up VOLUME | save the current state before I change things | freeze VOLUME as it is now
    checkpoint my files so that I can go back later | I am about to do something risky | give me a fallback
    mark this moment`,
}, {
  run: "snapshot ls VOLUME",
  says: "List the snapshots of the volume VOLUME",
  cues: "asks snapshot|backup ++, snapshot, =snapshots +, asks restore point|state|far|available +",
  examples:
    `list the snapshots | which snapshots does VOLUME have | show my restore points | what backups are there
    when was the last snapshot taken | do I have any snapshots | which points can I go back to`,
}, {
  run: "snapshot rm VOLUME SNAPSHOTS",
  says: "Remove the snapshot SNAPSHOTS of the volume VOLUME",
  undo: { never: "versions that only this snapshot kept are deleted at the next collection" },
  destroys: true,
  cues:
    `remove|unwanted snapshot|backup +, remove|unwanted @snapshot ++, remove|unwanted snapshot @snapshot +,
    @snapshot -`,
  examples: `delete the snapshot SNAPSHOT | remove SNAPSHOT | drop the old snapshot of VOLUME
    I no longer need the snapshot SNAPSHOT`,
}, {
  run: "snapshot diff VOLUME SINCE [UNTIL]",
  says: "List the changes in the volume VOLUME since SINCE [up to UNTIL]",
  cues: `compare +, compare @time|@snapshot|snapshot ++, since @time|@snapshot +,
    asks change|lost|modified|added|edited|new @time|@snapshot|since|recently +, asks @time|@snapshot,
    asks @time|@snapshot file|folder|work|@folder +, @snapshot -`,
  examples: `what changed since TIME | compare SNAPSHOT with now | differences between SNAPSHOT and SNAPSHOT
    what is new in VOLUME since the snapshot | which files were modified TIME | diff VOLUME against SNAPSHOT
    what did I change TIME | show recent changes | what has been touched since TIME | anything different from SNAPSHOT
    what did I work on TIME`,
}, {
  run: "volume create NAME",
  says: "Make the volume NAME",
  undo: { never: "lux9 volume rm deletes a volume" },
  cues: "make volume +, volume called|named",
  examples:
    "create a volume called something | make a new volume | I need another volume for my things | set up a separate volume",
}, {
  run: "volume ls",
  says: "List the volumes",
  cues: "asks volume !@volume ++, =volumes +, asks volume",
  examples:
    "list the volumes | which volumes do I have | show all volumes on this node | how many volumes are there",
}, {
  run: "volume info VOLUME",
  says: "Show the state of the volume VOLUME",
  cues:
    `details|status volume|@volume +, details|status|asks volume @volume +, asks about @volume, many file @volume,
    many copy, @volume -`,
  examples: `details of the volume VOLUME | tell me about VOLUME | what state is VOLUME in
    how many copies does VOLUME have | info on VOLUME`,
}, {
  run: "volume verify VOLUME",
  says: "Check the volume VOLUME for damage",
  cues: "damage ++, check damage +, check volume|@volume +, =verify +, =scrub @volume|volume, asks damage ++",
  examples:
    `check VOLUME for damage | is my data corrupted | verify the integrity of VOLUME | run a checksum scan
    are my files intact | the disk crashed, is VOLUME still fine | did my data survive the power cut
    is anything in VOLUME broken`,
}, {
  run: "volume gc VOLUME",
  says: "Delete old history and unused contents of the volume VOLUME",
  undo: { never: "it deletes history that the retention rule no longer keeps" },
  cues: `free space|volume|@volume|history +, =gc|garbage|reclaim|compact|vacuum ++,
    remove|free|clear unused|unreferenced|expired +, remove|clear history !@path, restore|save|release space +,
    free size|data|chunk|block +, free space !asks ++`,
  examples: `free up disk space | collect garbage in VOLUME | reclaim unused space | compact VOLUME
    clear out old history to make room | I am running out of space, free some | prune expired versions
    squeeze some space out of VOLUME | get disk space back`,
}, {
  run: "volume purge PATH --yes",
  says: "Erase the old versions of PATH from history",
  needs: "volume",
  undo: { never: "it erases history, and a snapshot would keep what is to be erased" },
  destroys: true,
  cues:
    `purge @path ++, remove purge @path, remove|clear|forget history|release @path +, purge history +, =purge +,
    remove purge, purge history @path +, purge token|secret|key @path +`,
  examples: `erase FILE from history | purge FILE | permanently delete the old versions of FILE
    wipe every trace of FILE | FILE had a password in it, remove it for good | make FILE unrecoverable
    get FILE out of the history | FILE must not survive in any old version`,
}, {
  run: "volume retention VOLUME",
  says: "Show how much history the volume VOLUME keeps",
  cues: "retention ++, asks retention +, keep|limit history, less|longer|shorter history",
  examples: "how long are old versions kept | what is the retention of VOLUME | how far back does history go",
}, {
  run: "volume retention RETENTION",
  says: "Set how much history the volume VOLUME keeps",
  undo: "configuration",
  cues: "keep|limit history|release @span|@size +, retention @span|@size ++, =set|change retention ++",
  examples: `keep history for SPAN | limit the history of VOLUME to SIZE
    change the retention of VOLUME | keep only SPAN of versions`,
}, {
  run: "volume cache VOLUME SIZE",
  says: "Keep at most SIZE of the volume VOLUME on this node, and the rest in its vault",
  undo: { never: "lux9 volume cache with the size none fetches the contents again" },
  cues: "=cache @size ++, =bound @size ++",
  examples: "limit the cache of VOLUME to SIZE | cache at most SIZE of VOLUME | bound VOLUME to SIZE",
}, {
  run: "volume pin PATH",
  says: "Fetch PATH, and keep its contents on this node",
  undo: { run: "volume pin PATH --remove" },
  needs: "volume",
  cues: "=pin @path ++",
  examples: "pin FOLDER | pin FILE in the cache | never evict FOLDER",
}, {
  run: "volume local VOLUME GLOB",
  says: "Keep folders named GLOB on this node",
  undo: "configuration",
  cues:
    `ignore|exclude|skip sync|folder|@other +, node_modules ++, keep only|local self folder|@folder, ignore|exclude,
    stop sync node_modules|cache|build|target|temp|tmp ++`,
  examples:
    "ignore node_modules | exclude the build folder from syncing | keep the cache folder only on this machine",
}, {
  run: "volume export VOLUME",
  says: "Write the volume VOLUME as a tar archive to the standard output",
  cues:
    "archive volume|@volume +, archive download|make|backup|pack|dump +, export|dump volume|@volume +, archive",
  examples:
    "export VOLUME as a tar file | make a tarball of VOLUME | pack the volume into an archive | dump VOLUME to an archive",
}, {
  run: "volume import NAME",
  says: "Read a tar archive from the standard input into the volume NAME",
  undo: { never: "lux9 volume rm deletes a volume" },
  cues: "import|unpack|load|extract|untar archive|@archive ++, import volume +",
  examples:
    "import a tar archive into a volume | unpack this tarball as a new volume | load the archive LOCAL",
}, {
  run: "volume clone OTHER NAMEDVOLUME",
  says: "Copy the volume NAMEDVOLUME from OTHER",
  undo: { never: "lux9 volume rm deletes the copy" },
  cues: "copy volume +, =clone @volume|volume +, copy volume|@volume @address|@local",
  examples: "clone the volume VOLUME from LOCAL | copy a volume from another home",
}, {
  run: "volume rm NAMEDVOLUME --yes",
  says: "Delete the volume NAMEDVOLUME with its history and snapshots",
  undo: { never: "the volume's snapshots are deleted with it" },
  destroys: true,
  cues: "remove|unwanted volume ++, remove|unwanted @volume",
  examples: "delete the volume VOLUME | remove the VOLUME volume with its history | destroy VOLUME",
}, {
  run: "sync OTHER [--volume NAMEDVOLUME]",
  says: "Exchange changes with the copies at OTHER",
  undo: { never: "the other copy gets changes too" },
  cues: "sync @address|@local +, sync usb|stick|drive|now +, sync, sync @node|@volume",
  examples:
    "sync with ADDRESS | synchronize with my usb stick | sync now | exchange changes with the other home at LOCAL | sync VOLUME with NODE",
}, {
  run: "conflicts ls [--volume NAMEDVOLUME]",
  says: "List the conflict files",
  cues: "conflict ++, asks conflict ++",
  examples: `are there any conflicts | list conflicting files | did any edits clash
    which files were changed on two machines at once | did two of us edit the same file
    there are duplicates with strange names`,
}, {
  run: "conflicts show CONFLICT",
  says: "Compare CONFLICT with the version that won",
  cues:
    "asks|compare conflict @path ++, compare conflict ++, conflict @path +, both|two side|release conflict",
  examples:
    "show the conflict in FILE | compare the two versions of the conflicted FILE | what is the conflict about",
}, {
  run: "conflicts resolve --keep CONFLICT",
  says: "Replace the version that won with CONFLICT",
  undo: { snapshot: "CONFLICTED" },
  cues: "keep|resolve conflict +, keep loser ++, keep|resolve conflict my|mine|other|their +",
  examples: "keep the conflict copy of FILE | take the other version in the conflict",
}, {
  run: "conflicts resolve CONFLICT",
  says: "Remove CONFLICT, and keep the version that won",
  undo: { snapshot: "CONFLICTED" },
  cues: "resolve|remove|keep conflict ++, resolve|remove|keep conflict @path +, =resolve @path +",
  examples:
    "resolve the conflict in FILE | fix the conflicts | keep my version of FILE | settle the clash and discard the other copy",
}, {
  run: "folder add LOCAL SYNCED",
  says: "Keep the folder LOCAL in sync with its copy SYNCED in the tree",
  undo: "configuration",
  cues: `sync|subscribe @local +, sync|subscribe @local @path|@volume|folder +, sync folder,
    keep|track @local same|history, =keep @local sync|caughtup ++, dropbox|syncthing +`,
  examples: `keep LOCAL in sync with FOLDER | sync my folder LOCAL | mirror a local folder into the volume
    two-way sync of LOCAL and FOLDER | give the plain folder LOCAL a history`,
}, {
  run: "folder ls",
  says: "List the folders that are kept in sync",
  cues: "asks =folders sync|caughtup ++, asks folder sync|caughtup, asks @local sync|caughtup +",
  examples: "which folders are being synced | list my synced folders | state of the plain folders",
}, {
  run: "folder rm LOCAL",
  says: "Stop keeping the folder LOCAL in sync; its files stay",
  undo: "configuration",
  cues: "stop|remove sync @local|folder +, stop sync @local +",
  examples: "stop syncing the folder LOCAL | remove LOCAL from the synced folders",
}, {
  run: "folder scan LOCAL",
  says: "Look for changes in LOCAL now",
  undo: { never: "the earlier contents stay in the volume's history" },
  cues: "scan|rescan @local|folder ++, rescan +",
  examples: "scan LOCAL for changes | a change in LOCAL was not noticed",
}, {
  run: "folder confirm LOCAL",
  says: "Let the large deletion in LOCAL go ahead",
  undo: { never: "the files stay in the volume's history" },
  cues: "=confirm|approve|allow deletion +, =confirm @local +",
  examples: "confirm the deletion in LOCAL | yes, I meant to delete those files",
}, {
  run: "folder revert LOCAL",
  says: "Bring back the files of a large deletion in LOCAL",
  undo: { never: "it is an undo itself" },
  cues: "restore|undo deletion +, restore|undo|lost @local +",
  examples: "revert the mass deletion in LOCAL | the synced folder LOCAL was emptied by mistake",
}, {
  run: "folder pause LOCAL",
  says: "Pause the folder LOCAL",
  undo: { run: "folder resume LOCAL" },
  cues: "pause @local|folder +, pause sync @local|folder +",
  examples: "pause the folder LOCAL | hold the sync of LOCAL for now",
}, {
  run: "folder resume LOCAL",
  says: "Keep the folder LOCAL in sync again",
  undo: { run: "folder pause LOCAL" },
  cues: "resume @local|folder +, resume sync @local|folder +",
  examples: "resume the folder LOCAL | continue syncing LOCAL",
}];
