/* Takes memory, threads or the processor, until something stops it. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static void *rest(void *unused) {
  pause();
  return unused;
}

int main(int count, char **words) {
  pthread_t thread;
  if (count != 2) return 2;
  if (strcmp(words[1], "memory") == 0) {
    for (int mib = 0; mib < 200; mib++) memset(malloc(1 << 20), 1, 1 << 20);
  } else if (strcmp(words[1], "processes") == 0) {
    for (int threads = 1; threads < 50; threads++) if (pthread_create(&thread, NULL, rest, NULL) != 0) return threads;
  } else {
    while (clock() < CLOCKS_PER_SEC / 5) {}
    pause();
  }
  return 0;
}
