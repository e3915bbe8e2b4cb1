import type { Intent } from "./intent.ts";

export const FILES: readonly Intent[] = [{
  run: "ls [-l ?details|size|long] [PATH]",
  says: "List the files [in PATH]",
  cues:
    `asks @folder +, asks file|folder, show file|folder @folder, asks inside|in|under @folder, read @folder !@file +,
    ls +, asks tree|root, asks file|folder there|have, asks newest|latest|recent file, @folder, =dir @folder +,
    asks @volume, ^dir +`,
  examples:
    `list the files in FOLDER | what is in FOLDER | show me what is inside FOLDER | which files do I have
    browse FOLDER | contents of the folder FOLDER | directory listing of FOLDER | what have I got under FOLDER
    show my files | what does FOLDER contain | what is at the top of the tree | how many files are in FOLDER
    what is stored in FOLDER | anything in FOLDER | is FOLDER empty`,
}, {
  run: "cat PATHS",
  says: "Print PATHS",
  needs: "file",
  cues:
    "read @file +, show @file, asks in|inside|on @file, @file, cat +, read file, asks what @file contain +",
  examples: `print FILE | show me FILE | what does FILE say | read FILE to me | display the contents of FILE
    what is written in FILE | let me see FILE | open FILE | dump FILE to the terminal | what is in FILE
    I want to look at FILE`,
}, {
  run: "get [RECURSIVE] PATH HERE",
  says: "Copy PATH to HERE on this machine",
  undo: { never: "it writes outside the tree" },
  cues:
    `download @path, download|copy @path out|local|desktop|laptop|disk, =download +, @path onto|to self|@local,
    @path onto|on|to desktop|laptop|disk +, take|bring @path out +, @path self, @path to|into @local !@localfirst,
    download|copy @path @local|self !@localfirst !stop !unwanted +`,
  examples: `download FILE | copy FILE to my computer | save FILE to LOCAL | get FILE out of the tree
    fetch FOLDER onto this machine | I need a local copy of FILE | pull FOLDER down to my disk
    export FILE to the current directory | grab FILE | I want FILE on my desktop | take FILE out to LOCAL`,
}, {
  run: "put [-r ?@localfolder] LOCAL DESTINATION",
  says: "Copy LOCAL from this machine to DESTINATION",
  undo: { snapshot: "DESTINATION" },
  cues: `=upload ++, upload @local +, upload @unknown +, =add|save @unknown, upload file|@file,
    upload|copy|=add @path|file from self|laptop|disk|desktop, upload|copy|=add into|to tree|lux9,
    @localfirst into|to|in @path|@volume +, @localfirst @path, upload|copy|=add|save|download|move @localfirst +,
    =copy @localfirst +`,
  examples:
    `upload LOCAL | put LOCAL into FOLDER | copy LOCAL from my disk into the tree | add LOCAL to FOLDER
    store LOCAL in VOLUME | send this file from my computer to the node | import LOCAL into FOLDER
    upload FILE to FOLDER | push LOCAL to FOLDER | get LOCAL into FOLDER
    I have a file on my disk that should go into FOLDER`,
}, {
  run: "cp [DEEP] SOURCES TARGET",
  says: "Copy SOURCES to TARGET",
  undo: { snapshot: "TARGET" },
  cues: "copy @path +, copy @paths ++, copy file|folder, backup @file, copy, copy @paths into|in|to +",
  examples: `copy FILE to FOLDER | duplicate FILE | make a copy of FILE called FILE
    clone the folder FOLDER as something else | put a copy of FILE in FOLDER | save FILE as FILE too
    I want a second FILE | I would like two of FILE`,
}, {
  run: "mv SOURCES TARGET",
  says: "Move or rename SOURCES to TARGET",
  undo: { snapshot: "SOURCES TARGET" },
  destroys: true,
  cues:
    `move @path ++, move +, call|name @path instead|now, change name|filename @path, call @paths +, @paths,
    upload @paths !@unknown !copy +, =put|stick|transfer|drag|^archive @paths !@unknown !copy +, ^archive @paths ++`,
  examples:
    `move FILE to FOLDER | rename FILE to FILE | put FILE into the folder FOLDER | FILE should be called FILE
    relocate FOLDER | change the name of FOLDER | give FILE a new name | FILE belongs in FOLDER
    transfer FILE over to FOLDER | stash FILE under FOLDER | call FILE FILE from now on`,
}, {
  run: "rm [RECURSIVE] PATHS",
  says: "Remove PATHS",
  undo: { snapshot: "PATHS" },
  destroys: true,
  cues: "remove @path +, remove file|folder, remove, unwanted @path +",
  examples:
    `delete FILE | remove the folder FOLDER | get rid of FILE | throw FILE away | trash FILE and FILE | FILE can go
    erase the file FILE | I no longer need FILE`,
}, {
  run: "mkdir -p NEWFOLDER",
  says: "Make the folder NEWFOLDER",
  undo: { snapshot: "NEWFOLDER" },
  cues:
    "make folder +, mkdir ++, folder called|named, need|want folder +, ^mkdir ++, make @unknown @folder ++",
  examples: `make a folder called something | create a new directory in FOLDER | new folder under FOLDER
    I need a directory for my things | add a subfolder to FOLDER | set up an empty folder named something
    I need a place for something inside FOLDER`,
}, {
  run: "stat PATHS",
  says: "Show the size, owner, mode and times of PATHS",
  cues: `details @path +, owner @path +, size @file ++, details|owner file, asks when @path, exist @path,
    asks kind|type|old @file, @file -, big|large|small|long @file asks +, owner|details @path`,
  examples: `how big is FILE | who owns FILE | when was FILE last modified | show the attributes of FILE
    what are the permissions of FILE | details about FILE | file size and date of FILE | does FILE exist
    metadata for FOLDER | is FILE large | how old is FILE`,
}, {
  run: "tail [-n NUMBER] PATH",
  says: "Print the end of PATH, and follow it",
  needs: "file",
  cues: "follow @path ++, follow file|log, tail +, asks last|latest|new line|entry, watch @file +",
  examples:
    `follow FILE | show the last lines of FILE | watch FILE as it grows | tail the log | print the end of FILE | stream new lines from FILE`,
}, {
  run: "tail /log/events",
  says: "Follow the changes in the tree",
  cues: "follow|watch event|change +, asks event",
  examples: "watch the events | follow changes as they happen | stream file activity | show me the event log",
}, {
  run: "du [PATH]",
  says: "Show the space that files, history and snapshots take [in PATH]",
  cues: `space +, space asks +, space @path +, size @folder|folder|volume +, size, asks much use|used|take,
    asks big|large|huge file|folder, much space|left +, space free|left|remaining +, asks free +,
    much @folder|@volume asks, why space|big|large +, many|much space +`,
  examples: `what is taking up space | how much space does FOLDER use | disk usage | why is my disk full
    how big is FOLDER | which folders are the largest | where did all my storage go
    how much room do history and snapshots take | size of VOLUME | how much free space is left | running low on disk
    what is hogging the disk`,
}, {
  run: "search WORDS [--in SEARCHED]",
  says: "Search names and contents for WORDS",
  cues:
    `search +, search file|word|text +, search @quoted +, asks file|notes with|about @other, asks where @path|@other,
    =search ++, wrote|written|noted|remember @other +, asks called|named @other|@path +,
    pdf|photo|picture|email|note with|about|on @other, asks file @other -, look|search|through @folder for @other +,
    which|what file|note|pdf @other +`,
  examples: `search for something | find files that mention something | where is FILE
    look for the word something in my documents | which file contains something | grep for something
    find my notes about something | where did I write about something | is there a document with something in it
    locate FILE | I can not find the document on something | I wrote something about it somewhere
    do I have a file called something | any documents with something in the name`,
}, {
  run: "why [PATH]",
  says: "Show the reasons for recent errors [on PATH]",
  cues:
    "why error +, why error @path +, error @path +, why @path, asks error, error, why not +, reason +, trouble @path",
  examples:
    `why can I not write to FILE | why did that fail | permission denied on FILE | what was the reason for the last error
    I get an error when I open FILE | why is FOLDER read-only | FILE will not save | show recent errors | what went wrong with FILE`,
}, {
  run: "explain PATH",
  says: "Show how PATH is computed",
  cues: "origin @path ++, origin, explain @path +, asks how make|made @file",
  examples:
    `how is FILE computed | where does FILE come from | explain FILE | which inputs does FILE depend on | show the recipe behind FILE
    what produces FILE | what is FILE generated from`,
}, {
  run: "compute PATH",
  says: "Make all outputs below PATH now",
  cues: "=precompute ++, =outputs @path +",
  examples: "precompute FOLDER | compute all outputs below FOLDER | make the outputs in FOLDER now",
}, {
  run: "run PIPELINE LOCAL",
  says: "Run LOCAL through PIPELINE",
  cues: "convert @local ++, convert @path +, convert, run translator on|file",
  examples:
    "convert LOCAL to json | run a translator on LOCAL | turn this csv into json | render markdown as html",
}, {
  run: "cat COMPUTED",
  says: "Print the file through a translator",
  needs: "file",
  cues: "convert @file ++, count|many word|line @file, hash|sha256|checksum @file",
  examples: "show FILE as json | convert FILE to html | count the lines of FILE | the sha256 hash of FILE",
}, {
  run: "borrow --list",
  says: "List the borrowed files and their holders",
  cues: "asks lock @path|file|folder, asks borrow|borrowed +, who use|hold @path",
  examples: "who has borrowed FILE | which files are locked | who is holding FILE",
}, {
  run: "borrow PATH -- COMMAND",
  says: "Run COMMAND while nobody else opens or changes PATH",
  undo: { snapshot: "PATH" },
  cues: "lock @path +, =borrow +",
  examples:
    "lock FILE while I edit it | borrow FOLDER | give me exclusive access to FILE | make sure nobody else touches FILE",
}];
