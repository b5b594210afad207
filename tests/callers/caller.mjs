// The caller in Node; see tests/callers.sh.
import http from "node:http";
import process from "node:process";
import readline from "node:readline";

function request(url) {
	return new Promise((resolve) => {
		http.get(url, (response) => response.on("data", resolve))
			.on("error", () => resolve("failed"));
	});
}

async function main() {
	for await (const count of readline.createInterface({ input: process.stdin })) {
		for (let n = Number(count); n > 0; n--) {
			process.stdout.write(`${await request(process.argv[2])} `);
		}
		process.stdout.write("\n");
	}
}

main();
