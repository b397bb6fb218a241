//! The arguments of `seedbed encode`, `seedbed decode` and `seedbed evolve`.

use std::path::PathBuf;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, ValueEnum};
use seedbed_encoding::{Format, Framing};

const ENCODE_EXAMPLES: &str = r#"Examples:
  seedbed encode ddia
  seedbed encode ddia --as protobuf --svg bytes.svg
  seedbed encode '{"id": 9007199254740993}' --as json
  seedbed encode order.json --schema order.proto --as protobuf --out order.bin
  seedbed encode ddia --call People/Create
  seedbed encode --schema order.proto --format python
  seedbed encode orders.json --schema order.avsc --container --out orders.avro"#;

const DECODE_EXAMPLES: &str = "Examples:
  seedbed decode '08 96 01' --as protobuf
  seedbed decode order.bin --schema order.proto --type Order
  seedbed decode order.bin --schema old.avsc --reader-schema new.avsc
  seedbed decode AAAAAAMIlgE= --base64 --schema order.proto
  seedbed decode orders.avro --format value";

const EVOLVE_EXAMPLES: &str = "Examples:
  seedbed evolve old.proto new.proto
  seedbed evolve v1.avsc v2.avsc v3.avsc --require backward
  seedbed evolve openapi.yaml --against main --servers-first
  seedbed evolve schemas --against origin/main --format github";

#[derive(Args)]
#[command(after_help = ENCODE_EXAMPLES)]
pub(in crate::cli) struct Encode {
    /// A JSON file, JSON text, `-` for standard input, or `ddia` for the book's example
    #[arg(required_unless_present = "schema")]
    pub(super) record: Option<String>,
    /// The format to encode in. Without it, the sizes of all formats are compared
    #[arg(long = "as", value_name = "FORMAT", value_parser = formats())]
    pub(super) wire_format: Option<Format>,
    /// A .proto, .thrift, .avsc, .avdl or JSON Schema file; repeat it for other languages
    /// [default: inferred from the record]
    #[arg(long, value_name = "FILE")]
    pub(super) schema: Vec<String>,
    #[command(flatten)]
    pub(super) lookup: Lookup,
    /// Write an Avro container file. The items of a list, or JSON Lines, become its records
    #[arg(long)]
    pub(super) container: bool,
    /// Wrap the record in a request to this method: as REST, SOAP and gRPC, or with --as json, xml or
    /// protobuf as one of them
    #[arg(long, value_name = "SERVICE/METHOD", conflicts_with = "container")]
    pub(super) call: Option<String>,
    /// Compress the container's blocks
    #[arg(long, requires = "container")]
    pub(super) deflate: bool,
    /// What to print
    #[arg(long, value_enum, default_value = "text")]
    pub(super) format: EncodeOutput,
    /// Also write the encoded bytes to this file
    #[arg(long, value_name = "FILE")]
    pub(super) out: Option<PathBuf>,
    #[command(flatten)]
    pub(super) display: Display,
}

#[derive(Args)]
#[command(after_help = DECODE_EXAMPLES)]
pub(in crate::cli) struct Decode {
    /// A file, `-` for standard input, or hexadecimal digits
    pub(super) input: String,
    /// Read the input as hexadecimal digits, even if it is a file
    #[arg(long)]
    pub(super) hex: bool,
    /// Read the file or the argument as Base64
    #[arg(long, conflicts_with = "hex")]
    pub(super) base64: bool,
    /// What surrounds the values [default: detected, except for lengths]
    #[arg(long, value_name = "KIND", value_parser = framings())]
    pub(super) framing: Option<Framing>,
    /// The format of the bytes [default: detected]
    #[arg(long = "as", value_name = "FORMAT", value_parser = formats())]
    pub(super) wire_format: Option<Format>,
    /// The schema that the bytes were written with
    #[arg(long, value_name = "FILE")]
    pub(super) schema: Option<String>,
    /// The schema to read them with [default: the writer's]
    #[arg(long, value_name = "FILE")]
    pub(super) reader_schema: Option<String>,
    #[command(flatten)]
    pub(super) lookup: Lookup,
    /// What to print
    #[arg(long, value_enum, default_value = "text")]
    pub(super) format: DecodeOutput,
    #[command(flatten)]
    pub(super) display: Display,
}

#[derive(Args)]
#[command(after_help = EVOLVE_EXAMPLES)]
pub(in crate::cli) struct Evolve {
    /// The old versions and then the new one, each a file or a folder. With --against, the files
    /// and folders of one project [default: .]
    #[arg(value_name = "PATH", required_unless_present = "against")]
    pub(super) paths: Vec<String>,
    /// Compare the working tree with this git commit, branch or tag; repeat it for several
    #[arg(long, value_name = "GIT-REF", allow_hyphen_values = true)]
    pub(super) against: Vec<String>,
    #[command(flatten)]
    pub(super) lookup: Lookup,
    /// In folders, skip the files and folders with this name or relative path; * and ? are wildcards
    #[arg(long, value_name = "PATTERN")]
    pub(super) exclude: Vec<String>,
    /// The language of the schemas [default: from the files' extensions]
    #[arg(long, value_enum)]
    pub(super) language: Option<SchemaLanguage>,
    /// Thrift's protocol
    #[arg(long, value_enum, default_value = "binary")]
    pub(super) protocol: ThriftVariant,
    /// What old code does with fields that it does not know [default: keep in Protobuf, otherwise
    /// drop]
    #[arg(long, value_enum, value_name = "ACTION")]
    pub(super) unknown_fields: Option<UnknownFields>,
    /// Assume that writers of JSON send only the properties that their schema declares
    #[arg(long)]
    pub(super) declared_only: bool,
    /// Also check Protobuf's JSON form, in which fields and symbols travel by name
    #[arg(long)]
    pub(super) json_form: bool,
    /// Assume that new clients never call old servers
    #[arg(long)]
    pub(super) servers_first: bool,
    /// Assume that readers fail on unknown fields, properties and symbols, and that Avro's readers
    /// lack the writer's schema
    #[arg(long, conflicts_with = "scenario")]
    pub(super) strict_readers: bool,
    /// The verdicts that must be ok; takes a list, such as full,rewrite
    #[arg(long, value_enum, value_delimiter = ',', default_value = "full")]
    pub(super) require: Vec<Requirement>,
    /// Exit with status 1 if there is a warning, such as a rename or a number that is not reserved
    #[arg(long)]
    pub(super) deny_warnings: bool,
    /// A file of reviewed findings and warnings, which do not fail the check
    #[arg(long, value_name = "FILE")]
    pub(super) accepted: Option<PathBuf>,
    /// Add everything that fails the check to the file of --accepted, with this reason
    #[arg(long, value_name = "REASON", requires = "accepted")]
    pub(super) accept: Option<String>,
    /// The format of the report
    #[arg(long, value_enum, default_value = "text")]
    pub(super) format: EvolveOutput,
    /// Show every finding in detail
    #[arg(long)]
    pub(super) details: bool,
    /// Also write a scenario that acts out the change, for `seedbed run` and `seedbed explore`
    #[arg(long, value_name = "FILE")]
    pub(super) scenario: Option<PathBuf>,
    /// Replace the scenario file if it exists
    #[arg(long, requires = "scenario")]
    pub(super) force: bool,
}

#[derive(Args)]
pub(super) struct Lookup {
    /// The message, struct or record at the top of the data
    #[arg(long = "type", value_name = "NAME")]
    pub(super) root: Option<String>,
    /// A folder in which to look for imported schemas; can be repeated
    #[arg(short = 'I', long, value_name = "DIR")]
    pub(super) include: Vec<String>,
}

#[derive(Args)]
pub(super) struct Display {
    /// Do not shorten long values and long dumps
    #[arg(long)]
    pub(super) details: bool,
    /// Also draw the result in this file, as PNG if its name ends in .png
    #[arg(long, value_name = "FILE")]
    pub(super) svg: Option<PathBuf>,
    /// Replace output files that exist
    #[arg(long)]
    pub(super) force: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum EncodeOutput {
    /// The annotated bytes, or the table of sizes
    Text,
    /// The same for programs
    Json,
    /// Only the bytes, in hexadecimal
    Hex,
    /// Only the bytes, for a pipe
    Raw,
    /// The inferred or built-in schema
    Schema,
    /// Typed Python classes for the schema. With --schema, no record is needed
    Python,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum DecodeOutput {
    /// The annotated bytes and the value
    Text,
    /// The same for programs
    Json,
    /// Only the value as JSON, or one line for each record of a container
    Value,
}

#[derive(Clone, Copy, ValueEnum)]
pub(super) enum EvolveOutput {
    Text,
    Json,
    /// Annotations for GitHub Actions
    Github,
}

#[derive(Clone, Copy, ValueEnum)]
pub(super) enum SchemaLanguage {
    Protobuf,
    Thrift,
    Avro,
    /// JSON Schema or OpenAPI, in JSON or YAML
    JsonSchema,
    /// XML Schema, alone or in WSDL. Only this option finds such files in folders
    XmlSchema,
}

#[derive(Clone, Copy, ValueEnum)]
pub(super) enum ThriftVariant {
    Binary,
    Compact,
}

#[derive(Clone, Copy, ValueEnum)]
pub(super) enum UnknownFields {
    Keep,
    Drop,
}

#[derive(Clone, Copy, ValueEnum)]
pub(super) enum Requirement {
    /// New code reads old data
    Backward,
    /// Old code reads new data
    Forward,
    /// Both backward and forward
    Full,
    /// New data survives when old code reads it and writes it back
    Rewrite,
}

fn framings() -> impl TypedValueParser<Value = Framing> {
    PossibleValuesParser::new(Framing::ALL.map(Framing::name)).map(|name| {
        let framing = Framing::ALL.into_iter().find(|it| it.name() == name);
        framing.expect("the name is a possible value")
    })
}

fn formats() -> impl TypedValueParser<Value = Format> {
    let all = || {
        Format::ALL
            .into_iter()
            .chain(Format::OTHERS.iter().copied())
    };
    PossibleValuesParser::new(all().map(Format::name)).map(move |name| {
        let format = all().find(|it| it.name() == name);
        format.expect("the name is a possible value")
    })
}
