//! `cargo book`: builds the pages with mdBook, adds the lab's module, and checks the links.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context, ensure};
use base64::prelude::*;

use crate::links;
use crate::pack::pack;

const TARGET: &str = "wasm32-unknown-unknown";

/// Builds the book into `target/book`. `module` is a WebAssembly module to use instead of building one.
///
/// # Errors
/// If mdBook is missing, a page can't be expanded, the module does not compile, or a link is broken.
pub fn build_site(module: Option<PathBuf>) -> anyhow::Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"))
        .parent()
        .context("the book is not in a workspace")?;
    let site = root.join("target/book");
    build_pages(root)?;
    let module = match module {
        None if has_wasm_target() => Some(build_module(root)?),
        given => given,
    };
    if let Some(module) = module {
        let bytes =
            fs::read(&module).with_context(|| format!("can't read {}", module.display()))?;
        ensure!(
            bytes.starts_with(b"\0asm"),
            "{} is not a WebAssembly module",
            module.display()
        );
        fs::write(site.join("lab/module.js"), module_script(&bytes)?)
            .context("can't write lab/module.js")?;
    } else {
        writeln!(
            io::stderr(),
            "warning: the pages show pictures instead of the live lab; run `rustup target add {TARGET}` and build again"
        )?;
    }
    let broken = links::broken(&site).context("can't read the built pages")?;
    ensure!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
    writeln!(io::stderr(), "Open {}", site.join("index.html").display())?;
    Ok(())
}

fn build_pages(root: &Path) -> anyhow::Result<()> {
    // This program is the preprocessor too. mdBook splits the command as a shell does.
    let program = env::current_exe()?.display().to_string();
    let quoted = format!("'{}'", program.replace('\'', r"'\''"));
    let status = Command::new("mdbook")
        .args(["build", "book"])
        .current_dir(root)
        .env("MDBOOK_PREPROCESSOR__SEEDBED__COMMAND", quoted)
        .status()
        .context("can't run mdbook; install it with `cargo install mdbook --locked`")?;
    ensure!(status.success(), "mdBook could not build the pages");
    Ok(())
}

fn has_wasm_target() -> bool {
    Command::new(env::var_os("RUSTC").unwrap_or("rustc".into()))
        .args(["--print", "target-libdir", "--target", TARGET])
        .output()
        .is_ok_and(|output| Path::new(String::from_utf8_lossy(&output.stdout).trim()).is_dir())
}

fn build_module(root: &Path) -> anyhow::Result<PathBuf> {
    let status = Command::new(env!("CARGO"))
        .arg("lab-download")
        .current_dir(root)
        .env_remove("RUSTFLAGS")
        .status()
        .context("can't run cargo")?;
    ensure!(status.success(), "`cargo lab-download` failed");
    Ok(root.join(format!(
        "target/wasm/{TARGET}/lab-download/seedbed_lab.wasm"
    )))
}

/// The module as a script, because a page opened from the disk may load scripts but may not fetch files.
/// `lzma.js` decompresses it.
fn module_script(module: &[u8]) -> anyhow::Result<String> {
    let packed = BASE64_STANDARD.encode(pack(module)?);
    Ok(format!("window.seedbedModule = \"{packed}\";\n"))
}
