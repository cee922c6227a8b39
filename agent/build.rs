//! Sets linker options that shrink the static executables.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let features = std::env::var("CARGO_CFG_TARGET_FEATURE").unwrap_or_default();
    if features.split(',').any(|feature| feature == "crt-static") {
        // Each pod has a copy of the launcher, and unpacked relocations would be 5% of its size.
        println!("cargo::rustc-link-arg-bins=-Wl,-z,pack-relative-relocs");
        // Keep the unwind index: without it, an error that captures a backtrace aborts the program before it is printed.
    }
}
