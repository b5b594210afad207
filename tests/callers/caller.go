// The caller in Go; see tests/callers.sh.
package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
)

func request(url string) string {
	response, err := http.Get(url)
	if err != nil {
		return "failed"
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return "failed"
	}
	return string(body)
}

func main() {
	for {
		var count int
		if _, err := fmt.Scan(&count); err != nil {
			return
		}
		for ; count > 0; count-- {
			fmt.Print(request(os.Args[1]), " ")
		}
		fmt.Println()
	}
}
