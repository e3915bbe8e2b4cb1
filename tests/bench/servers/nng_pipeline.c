// NNG's push and pull sockets between two processes: nng_pipeline FOLDER COUNT BYTES
// Prints messages a second, then the microseconds that one message takes to arrive (half a round trip).
#include <nng/nng.h>
#include <nng/protocol/pipeline0/pull.h>
#include <nng/protocol/pipeline0/push.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static nng_socket out, in;
static char *message;
static size_t bytes;

static void must(int error) {
    if (error == 0) return;
    fprintf(stderr, "%s\n", nng_strerror(error));
    exit(1);
}

static void put(void) { must(nng_send(out, message, bytes, 0)); }

static void get(void) {
    size_t size = bytes;
    must(nng_recv(in, message, &size, 0));
}

static double seconds(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec + now.tv_nsec / 1e9;
}

int main(int argc, char **argv) {
    if (argc != 4) return 2;
    int count = atoi(argv[2]);
    message = calloc(bytes = atoi(argv[3]), 1);
    // NNG's threads do not survive a fork, so it comes first.
    int is_child = fork() == 0;
    char own[256], other[256];
    snprintf(own, sizeof own, "ipc://%s/nng%d", argv[1], is_child);
    snprintf(other, sizeof other, "ipc://%s/nng%d", argv[1], !is_child);
    must(nng_pull0_open(&in));
    must(nng_push0_open(&out));
    must(nng_socket_set_ms(in, NNG_OPT_RECVTIMEO, 30000));
    must(nng_socket_set_ms(out, NNG_OPT_SENDTIMEO, 30000));
    must(nng_listen(in, own, NULL, 0));
    must(nng_dial(out, other, NULL, NNG_FLAG_NONBLOCK));

    if (is_child) {
        for (int i = 0; i <= count; i++) get(), put();
        for (int i = 0; i < count; i++) get();
        put();
        // Exiting could drop the last answer.
        get();
        return 0;
    }
    put(), get();
    double start = seconds();
    for (int i = 0; i < count; i++) put(), get();
    double middle = seconds();
    for (int i = 0; i < count; i++) put();
    get();
    printf("%f %f\n", count / (seconds() - middle), (middle - start) / count / 2 * 1e6);
    put();
    int status;
    wait(&status);
    return status != 0;
}
