#!/usr/bin/env bash
# Measures which lines of the core and the agent their own tests and the fault tests reach. There is no threshold: read the report
# for decisions that no test reaches.
#
#   hack/coverage.sh ARGUMENTS...     those of `muster-faults run`
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

OUT=$ROOT/out/coverage
NOT_MEASURED='/(tests|simulation)(/|\.rs)|mock_|/\.cargo/|/rustc/'

# Prints the folder with llvm-cov and llvm-profdata, which must match the compiler's LLVM.
llvm_tools() {
	local program major
	program=$(rustc --print target-libdir)/../bin/llvm-cov
	if [[ ! -x $program ]]; then
		major=$(rustc -vV | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
		program=$(conda_program llvm-cov llvm-tools "$major") ||
			die "llvm-cov is missing: run 'rustup component add llvm-tools', or install micromamba"
	fi
	dirname "$program"
}

# Compiles the programs and the tests, and prints a line for each test program of the core and the agent: its package's folder and its file.
compile() {
	local measured='select(.executable and .profile.test and (.manifest_path | test("/(agent|membership)/Cargo.toml$")))'
	# The dependencies are shared with the other builds, but the instrumented programs stay out of target/debug.
	RUSTC_WORKSPACE_WRAPPER=$ROOT/hack/coverage-rustc.sh CARGO_BUILD_BUILD_DIR=$ROOT/target CARGO_TARGET_DIR=$OUT/target \
		cargo build --locked -q --message-format json-render-diagnostics --bins --tests \
		--package muster-membership --package muster-agent --package muster-faults |
		jq -r "$measured"' | "\(.manifest_path | rtrimstr("/Cargo.toml"))\t\(.executable)"'
}

tools=$(llvm_tools)
rm -rf "$OUT/profiles" "$OUT/html"
mkdir -p "$OUT/profiles"
export LLVM_PROFILE_FILE=$OUT/profiles/%m%c.profraw

stage "compiling with counters"
compile >"$OUT/tests.tsv"

stage "the tests of the core and the agent"
objects=("--object=$OUT/target/debug/muster-agent" "--object=$OUT/target/debug/muster-launcher")
while IFS=$'\t' read -r folder program; do
	(cd "$folder" && CARGO_MANIFEST_DIR=$folder "$program" --quiet </dev/null)
	# A program that a test starts with an empty environment writes its counters into the working directory.
	find "$folder" -maxdepth 1 -name '*.profraw' -exec mv --target-directory "$OUT/profiles" {} +
	objects+=("--object=$program")
done <"$OUT/tests.tsv"

stage "the fault tests"
"$OUT/target/debug/muster-faults" run "$@"

"$tools/llvm-profdata" merge --sparse "$OUT"/profiles/*.profraw --output "$OUT/all.profdata"
report=("--instr-profile=$OUT/all.profdata" "--ignore-filename-regex=$NOT_MEASURED" "${objects[@]}")
"$tools/llvm-cov" show "${report[@]}" --format=html --output-dir="$OUT/html"
"$tools/llvm-cov" export "${report[@]}" --summary-only | jq -r --arg root "$ROOT/" '
	.data[0] | (.files[] | [(.filename | ltrimstr($root)), .summary.lines]), ["total", .totals.lines]
	| "\(.[1].percent | floor)%\t\(.[1].count - .[1].covered) of \(.[1].count) lines missed\t\(.[0])"'
say "out/coverage/html/index.html shows each line"
