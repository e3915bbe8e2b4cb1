/*
 * Shows an INI file as a folder: a directory for each section, and a file for each key.
 *
 * A tree translator runs with LUX9_TREE=list to print its members as JSON lines, and with LUX9_TREE=read to print the
 * member whose key is in LUX9_KEY. Its standard input is a regular file. Here a key is the offset of a value.
 */
#define _POSIX_C_SOURCE 200809L
#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Cuts the white space off both ends, in place. */
static char *trim(char *text) {
    while (isspace((unsigned char)*text)) text++;
    size_t length = strlen(text);
    while (length > 0 && isspace((unsigned char)text[length - 1])) text[--length] = '\0';
    return text;
}

/* Prints the text as the inside of a JSON string. */
static void print_escaped(const char *text) {
    for (const unsigned char *at = (const unsigned char *)text; *at; at++) {
        if (*at < ' ' || *at == '"' || *at == '\\') printf("\\u%04x", *at);
        else putchar(*at);
    }
}

/* Memory is not freed: it ends with the run. */
static bool list(void) {
    char *line = NULL, *section = strdup("");
    size_t capacity = 0;
    long long offset = 0;
    ssize_t length;
    for (long number = 1; (length = getline(&line, &capacity, stdin)) > 0; number++, offset += length) {
        char *text = trim(line), *sign = strchr(text, '=');
        if (*text == '\0' || *text == ';' || *text == '#') continue;
        bool is_section = *text == '[' && text[strlen(text) - 1] == ']';
        if (!is_section && !sign) {
            fprintf(stderr, "Line %ld is neither [SECTION] nor KEY = VALUE\n", number);
            return false;
        }
        if (is_section) section = strndup(text + 1, strlen(text) - 2);
        printf("{\"path\": \"");
        print_escaped(section);
        if (is_section) {
            printf("\", \"type\": \"directory\"}\n");
            continue;
        }
        *sign = '\0';
        if (*section) putchar('/');
        print_escaped(trim(text));
        printf("\", \"size\": %zu, \"key\": \"%lld\"}\n", strlen(trim(sign + 1)) + 1, offset + (sign + 1 - line));
    }
    return true;
}

static bool read_value(const char *key) {
    char *line = NULL;
    size_t capacity = 0;
    if (!key || fseeko(stdin, atoll(key), SEEK_SET) != 0) return false;
    return puts(getline(&line, &capacity, stdin) > 0 ? trim(line) : "") >= 0;
}

int main(void) {
    const char *task = getenv("LUX9_TREE");
    if (!task) return EXIT_FAILURE;
    bool is_done = strcmp(task, "list") == 0 ? list() : strcmp(task, "read") == 0 && read_value(getenv("LUX9_KEY"));
    return is_done && !ferror(stdin) && fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
