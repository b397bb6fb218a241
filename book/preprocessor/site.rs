//! `cargo book`: builds the pages with mdBook, adds the lab's module, and checks the links.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context, ensure};
use lzma_rust2::{LzmaOptions, LzmaWriter};

use crate::links;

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

/// Runs the same command as `tests/tests/browsers.rs`, so that whichever comes second compiles nothing.
fn build_module(root: &Path) -> anyhow::Result<PathBuf> {
    let status = Command::new(env!("CARGO"))
        .arg("lab")
        .current_dir(root)
        .env_remove("RUSTFLAGS")
        .status()
        .context("can't run cargo")?;
    ensure!(status.success(), "`cargo lab` failed");
    Ok(root.join(format!("target/wasm/{TARGET}/lab/seedbed_lab.wasm")))
}

/// The module as a script, because a page opened from the disk may load scripts but may not fetch files.
/// `lzma.js` decompresses it.
fn module_script(module: &[u8]) -> io::Result<String> {
    let mut options = LzmaOptions::with_preset(6);
    // WebAssembly has no alignment: the previous byte predicts the next one, and the position does not.
    options.lc = 4;
    options.pb = 0;
    let mut writer = LzmaWriter::new_use_header(Vec::new(), &options, Some(module.len() as u64))?;
    writer.write_all(module)?;
    Ok(format!(
        "window.seedbedModule = \"{}\";\n",
        base64(&writer.finish()?)
    ))
}

fn base64(bytes: &[u8]) -> String {
    const DIGITS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let mut text = String::new();
    for chunk in bytes.chunks(3) {
        let mut group = [0; 4];
        group[1..=chunk.len()].copy_from_slice(chunk);
        let bits = u32::from_be_bytes(group) as usize;
        for index in 0..=chunk.len() {
            text.push(char::from(DIGITS[(bits >> (18 - 6 * index)) & 63]));
        }
        text.push_str(&"=".repeat(3 - chunk.len()));
    }
    text
}

#[cfg(test)]
mod tests {
    #[test]
    fn base64_pads_every_length() {
        let encoded = ["", "f", "fo", "foo", "foob"].map(|text| super::base64(text.as_bytes()));
        assert_eq!(encoded, ["", "Zg==", "Zm8=", "Zm9v", "Zm9vYg=="]);
    }
}
