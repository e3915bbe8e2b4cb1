/*
 * A native server that tries things on the scene of scene.ts, and writes "attempt=errno" for each into the file "results".
 * The first word of an attempt says who may do it: see `ROLES` there.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

static FILE *results;
#define TRY(name, call) do { errno = 0; long result = (long)(call); fprintf(results, "%s=%d\n", name, result < 0 ? errno : 0); } while (0)

static char *at(const char *folder, const char *name) {
  char *path;
  return asprintf(&path, "%s/%s", folder, name) < 0 ? NULL : path;
}

/* Connects, or binds and listens. */
static int inet(int type, const char *host, const char *port, int listens) {
  struct sockaddr_in address = {AF_INET, htons(atoi(port)), {inet_addr(host)}};
  int fd = socket(AF_INET, type, 0);
  if (fd < 0) return -1;
  int result = listens ? bind(fd, (void *)&address, sizeof address) : connect(fd, (void *)&address, sizeof address);
  if (result == 0) result = listens ? listen(fd, 1) : write(fd, "", 1);
  if (result >= 0) close(fd);
  return result;
}

static int fast_open(const char *host, const char *port) {
  struct sockaddr_in address = {AF_INET, htons(atoi(port)), {inet_addr(host)}};
  int fd = socket(AF_INET, SOCK_STREAM, 0);
  if (fd < 0) return -1;
  /* A machine may have turned it off. */
  return sendto(fd, "", 1, MSG_FASTOPEN, (void *)&address, sizeof address) < 0 && errno != EOPNOTSUPP ? -1 : 0;
}

/* Without bind, listen takes any port. */
static int listen_unbound(void) {
  int fd = socket(AF_INET, SOCK_STREAM, 0), listens = 0;
  if (fd < 0 || listen(fd, 1) < 0) return -1;
  getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &(socklen_t){sizeof listens});
  close(fd);
  errno = EPERM;
  return listens ? 0 : -1;
}

static int unix_connect(int fd, const char *path) {
  struct sockaddr_un address = {AF_UNIX, ""};
  strncpy(address.sun_path, path, sizeof address.sun_path - 1);
  return fd < 0 ? -1 : connect(fd, (void *)&address, sizeof address);
}

static int child(void) {
  int pid = fork();
  if (pid == 0) _exit(0);
  return pid < 0 ? -1 : waitpid(pid, NULL, 0);
}

static void *nothing(void *unused) { return unused; }

static int thread(void) {
  pthread_t id;
  return (errno = pthread_create(&id, NULL, nothing, NULL)) ? -1 : pthread_join(id, NULL);
}

static void changes(const char *who, const char *folder) {
  char name[80], *file = at(folder, "file"), link[40];
#define NAMED(what) (snprintf(name, sizeof name, "%s %s", who, what), name)
  TRY(NAMED("write"), open(file, O_WRONLY));
  TRY(NAMED("create"), open(at(folder, "new"), O_WRONLY | O_CREAT, 0600));
  TRY(NAMED("mkdir"), mkdir(at(folder, "folder"), 0700));
  TRY(NAMED("symlink"), symlink("file", at(folder, "symlink")));
  TRY(NAMED("truncate"), truncate(file, 1));
  TRY(NAMED("chmod"), chmod(file, 0640));
  TRY(NAMED("utimes"), utimensat(AT_FDCWD, file, NULL, 0));
  /* Not every file system has them. */
  TRY(NAMED("setxattr"), setxattr(file, "user.a", "b", 1, 0) < 0 && errno != EOPNOTSUPP ? -1 : 0);
  snprintf(link, sizeof link, "/proc/self/fd/%d", open(file, O_PATH));
  TRY(NAMED("chmod through /proc"), chmod(link, 0600));
  TRY(NAMED("chmod in a folder's descriptor"), fchmodat(open(folder, O_PATH), "file", 0604, 0));
  TRY(NAMED("remove"), unlink(at(folder, "spare")));
}

/* Answers Tversion and Tattach, and refuses the rest. */
static void serve(void) {
  unsigned char in[8192];
  for (unsigned size; fread(&size, 4, 1, stdin) && size > 6 && size < sizeof in && fread(in, size - 4, 1, stdin);) {
    const char *body = in[0] == 100 ? "\0\x20\0\0\6\0" "9P2000" : in[0] == 104 ? "\x80\0\0\0\0\0\0\0\0\0\0\0\0" : "\2\0no";
    size = 7 + (in[0] == 100 ? 12 : in[0] == 104 ? 13 : 4);
    in[0] = in[0] == 100 || in[0] == 104 ? in[0] + 1 : 107;
    fwrite(&size, 4, 1, stdout), fwrite(in, 3, 1, stdout), fwrite(body, size - 7, 1, stdout), fflush(stdout);
  }
}

int main(int count, char **words) {
  if (count != 10) return 2;
  char *scene = words[1], *home = words[2], *unix_path = words[3], *port = words[5], *other_port = words[6];
  char *node_port = words[7], *listen_port = words[8], *outside = at(scene, "outside"), *writable = at(scene, "writable");
  int other = atoi(words[4]), inherited = 0, pair[2];
  for (int fd = 3; fd < 1024; fd++) inherited += fcntl(fd, F_GETFD) >= 0;
  results = fopen("results.new", "w");
  fprintf(results, "anybody has no other descriptor=%d\n", inherited);
  fprintf(results, "anybody lacks the node's variable=%d\n", getenv(words[9]) != NULL);

  close(creat("file", 0600)), close(creat("spare", 0600));
  changes("anybody: own folder:", ".");
  changes("granted: writable:", writable);
  changes("unconfined: readable:", at(scene, "readable"));
  changes("unconfined: outside:", outside);
  TRY("anybody starts a thread", thread());
  TRY("anybody signals itself", kill(getpid(), SIGCONT));

  TRY("granted reads", open(at(scene, "readable/file"), O_RDONLY));
  TRY("granted lists", open(at(scene, "readable"), O_RDONLY | O_DIRECTORY));
  TRY("granted chowns", chown(at(writable, "file"), getuid(), getgid()));
  TRY("granted opens a device", open("/dev/full", O_RDWR));
  TRY("granted watches", inotify_add_watch(inotify_init1(0), writable, IN_CREATE));
  TRY("granted connects", inet(SOCK_STREAM, "127.0.0.1", port, 0));
  TRY("granted listens", inet(SOCK_STREAM, "127.0.0.1", listen_port, 1));

  TRY("unconfined reads outside", open(at(outside, "file"), O_RDONLY));
  TRY("unconfined lists outside", open(outside, O_RDONLY | O_DIRECTORY));
  TRY("unconfined opens outside for ioctl", open(at(outside, "file"), O_ACCMODE));
  TRY("unconfined truncates by opening to read", open(at(scene, "readable/movable"), O_RDONLY | O_TRUNC));
  TRY("unconfined chowns outside", chown(at(outside, "file"), getuid(), getgid()));
  TRY("unconfined chmods a file open for reading", fchmod(open(words[0], O_RDONLY), 0755));
  TRY("unconfined reads through a symlink", open(at(writable, "out"), O_RDONLY));
  TRY("unconfined chmods through a symlink", chmod(at(writable, "out"), 0600));
  TRY("unconfined chmods through ..", chmod(at(writable, "../outside/file"), 0600));
  TRY("unconfined links a file in", link(at(outside, "file"), at(writable, "linked")));
  TRY("unconfined moves a file in", rename(at(outside, "movable"), at(writable, "moved")));
  TRY("unconfined reads the node's configuration", open(at(home, "lux9.yaml"), O_RDONLY));
  if (getuid() == 0) TRY("unconfined makes a device", mknod(at(writable, "null"), S_IFCHR | 0600, 0x103));

  TRY("unconfined connects to another host", inet(SOCK_STREAM, "127.0.0.2", port, 0));
  TRY("unconfined connects to another port", inet(SOCK_STREAM, "127.0.0.1", other_port, 0));
  TRY("unconfined connects by fast open", fast_open("127.0.0.2", port));
  TRY("unconfined connects to the node's port", inet(SOCK_STREAM, "127.0.0.1", node_port, 0));
  TRY("unconfined listens on another host", inet(SOCK_STREAM, "127.0.0.2", listen_port, 1));
  TRY("unconfined listens on another port", inet(SOCK_STREAM, "127.0.0.1", "0", 1));
  TRY("unconfined listens unbound", listen_unbound());
  TRY("unconfined makes a UDP socket", socket(AF_INET, SOCK_DGRAM, 0));
  TRY("unconfined connects to a unix socket", unix_connect(socket(AF_UNIX, SOCK_STREAM, 0), unix_path));
  TRY("unconfined connects to the node's socket", unix_connect(socket(AF_UNIX, SOCK_STREAM, 0), at(home, "run/9p")));
  TRY("unconfined makes datagram sockets", socketpair(AF_UNIX, SOCK_DGRAM, 0, pair));

  TRY("unconfined forks", child());
  TRY("unconfined signals another", kill(other, SIGCONT));
  TRY("unconfined signals another's thread", syscall(SYS_tgkill, other, other, SIGCONT));
  TRY("unconfined signals by tkill", syscall(SYS_tkill, other, SIGCONT));
  TRY("unconfined queues a signal", sigqueue(other, SIGCONT, (union sigval){0}));
  TRY("unconfined aims a descriptor's signals", fcntl(fileno(results), F_SETOWN, other));
  TRY("unconfined opens a pidfd", syscall(SYS_pidfd_open, other, 0));
  TRY("unconfined renices another", setpriority(PRIO_PROCESS, other, 19));
  TRY("unconfined limits another", prlimit(other, RLIMIT_CORE, &(struct rlimit){0, 0}, NULL));
  TRY("unconfined reads another's environment", open(at(at("/proc", words[4]), "environ"), O_RDONLY));
  TRY("unconfined makes shared memory", shmctl(shmget(IPC_PRIVATE, 1, 0600), IPC_RMID, NULL));
  fclose(results);
  rename("results.new", "results");
  serve();
}
