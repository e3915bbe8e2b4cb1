// Shows an INI file as a folder: a directory for each section, and a file for each key.
//
// A tree translator runs with LUX9_TREE=list to print its members as JSON lines, and with LUX9_TREE=read to print the
// member whose key is in LUX9_KEY. Its standard input is a regular file. Here a key is the offset of a value.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
)

// member is one line of the listing.
type member struct {
	Path string `json:"path"`
	Type string `json:"type,omitempty"`
	Size int    `json:"size,omitempty"`
	Key  string `json:"key,omitempty"`
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	switch task := os.Getenv("LUX9_TREE"); task {
	case "list":
		return list(bufio.NewReader(os.Stdin), bufio.NewWriter(os.Stdout))
	case "read":
		return read(os.Getenv("LUX9_KEY"))
	default:
		return fmt.Errorf("cannot %q", task)
	}
}

func list(input *bufio.Reader, output *bufio.Writer) error {
	listing := json.NewEncoder(output)
	folder, offset := "", int64(0)
	for number := 1; ; number++ {
		line, err := input.ReadString('\n')
		if err != nil && err != io.EOF {
			return err
		}
		if line == "" {
			return output.Flush()
		}
		text := strings.TrimSpace(line)
		name, value, isPair := strings.Cut(line, "=")
		switch {
		case text == "" || text[0] == ';' || text[0] == '#':
		case text[0] == '[' && strings.HasSuffix(text, "]"):
			folder = text[1:len(text)-1] + "/"
			listing.Encode(member{Path: folder, Type: "directory"})
		case isPair:
			listing.Encode(member{
				Path: folder + strings.TrimSpace(name),
				Size: len(strings.TrimSpace(value)) + 1,
				Key:  fmt.Sprint(offset + int64(len(name)) + 1),
			})
		default:
			return fmt.Errorf("Line %d is neither [SECTION] nor KEY = VALUE", number)
		}
		offset += int64(len(line))
	}
}

func read(key string) error {
	offset, err := strconv.ParseInt(key, 10, 64)
	if err != nil {
		return err
	}
	if _, err := os.Stdin.Seek(offset, io.SeekStart); err != nil {
		return err
	}
	value, err := bufio.NewReader(os.Stdin).ReadString('\n')
	if err != nil && err != io.EOF {
		return err
	}
	_, err = fmt.Println(strings.TrimSpace(value))
	return err
}
