//! JSON Schema: loading, validation and evolution.

use seedbed_encoding::evolve::{Options, Report, UnknownFields, Verdict, compare};
use seedbed_encoding::schema::Sources;
use seedbed_encoding::text::notation;
use seedbed_encoding::{Place, Schema};

/// Reads a schema in which single quotes stand for double ones.
fn schema(text: &str) -> Schema {
    Schema::parse("test.json", &text.replace('\'', "\"")).unwrap()
}

/// Returns the error for a value, or an empty string.
fn error(schema: &Schema, value: &str) -> String {
    let value = notation::parse(&value.replace('\'', "\"")).unwrap();
    let result = schema.conform(&schema.roots[0].1, &value);
    result.err().map(|it| it.to_string()).unwrap_or_default()
}

fn evolve(old: &str, new: &str) -> Report {
    compare(&schema(old), &schema(new), &Options::default()).unwrap()
}

/// Checks the three verdicts, and the kind of the first finding.
#[track_caller]
fn check(old: &str, new: &str, expected: &str) {
    let report = evolve(old, new);
    let verdicts = [report.backward, report.forward, report.rewrite].map(Verdict::name);
    let kind = report.findings.first().map_or("", |it| it.kind);
    assert_eq!(
        format!("{} {kind}", verdicts.join(" ")).trim(),
        expected,
        "{report:#?}"
    );
}

fn open(properties: &str) -> String {
    format!("{{'type':'object','properties':{{'id':{{'type':'integer'}}{properties}}}}}")
}

fn closed(properties: &str) -> String {
    open(properties).replacen('{', "{'additionalProperties':false,", 1)
}

#[test]
fn invalid_values_are_reported_with_their_path() {
    let schema = schema(
        "{'required':['id'],'additionalProperties':false,'properties':{
            'id':{'type':'integer','exclusiveMinimum':0,'maximum':9007199254740992},
            'tags':{'maxItems':2,'items':{'anyOf':[{'type':'null'},{'type':'string','maxLength':1}]}},
            'size':{'enum':[1,{'a':1,'b':2}]}, 'next':{'$ref':'#'}}}",
    );
    for (value, expected) in [
        ("{'id':1.0,'tags':['🌱',null],'size':{'b':2.0,'a':1}}", ""),
        (
            "{'id':1.5}",
            "in `id`: this is a number with a fraction; expected an integer",
        ),
        (
            "{'id':0}",
            "in `id`: 0 is out of range; expected more than 0",
        ),
        (
            "{'id':9007199254740993}",
            "in `id`: 9007199254740993 is out of range; expected at most 9007199254740992",
        ),
        (
            "{'id':1,'tags':[1]}",
            "in `tags[0]`: this is an integer; expected a string or null",
        ),
        (
            "{'id':1,'tags':[{'$hex':'00'}]}",
            "in `tags[0]`: the length is 4; expected at most 1",
        ),
        (
            "{'id':1,'next':{}}",
            "in `next`: the required property `id` is missing",
        ),
        ("{'id':1,'x':1}", "in `x`: the property `x` is not allowed"),
    ] {
        assert_eq!(error(&schema, value), expected);
    }
}

#[test]
fn references_lead_to_pointers_anchors_files_and_ids() {
    let files = [
        (
            "v1/main.json",
            r##"{"properties":{"a":{"$ref":"#/$defs/a~1b%20c"},"b":{"$ref":"#named"},
                "c":{"$ref":"../lib.json#/definitions/c"},"d":{"$ref":"https://example.com/lib"},
                "e":{"$ref":"https://example.com/elsewhere"}},
                "$defs":{"a/b c":{"const":1},"b":{"$anchor":"named","const":2}}}"##,
        ),
        (
            "lib.json",
            r##"{"$schema":"http://json-schema.org/draft-04/schema#","id":"https://example.com/lib",
                "minimum":3,"exclusiveMinimum":true,
                "definitions":{"c":{"$ref":"#/definitions/d","type":"null"},"d":{"enum":[3]}}}"##,
        ),
    ];
    let schema = Schema::load(&Sources::in_memory(files), &["v1/main.json".into()]).unwrap();
    assert_eq!(error(&schema, "{'a':1,'b':2,'c':3,'d':4,'e':5}"), "");
    for value in ["{'a':2}", "{'b':1}", "{'c':null}", "{'d':3}"] {
        assert_ne!(error(&schema, value), "", "{value}");
    }
    assert!(matches!(schema.unchecked_keywords()[..], [("$ref", _)]));
}

#[test]
fn mistakes_are_reported_at_their_source() {
    for (text, culprit) in [
        (r#"{"type":"record"}"#, "\"record\""),
        (r#"{"required":true}"#, "true"),
        (r#"{"minLength":-1}"#, "-1"),
        (r#"{"maximum":"9"}"#, "\"9\""),
        (r#"{"properties":{"a":"string"}}"#, "\"string\""),
        (r##"{"$ref":"#/$defs/a"}"##, "\"#/$defs/a\""),
        (r#"{"$ref":"other.json"}"#, "\"other.json\""),
        (r##"{"anyOf":[{"$ref":"#"}]}"##, "{"),
    ] {
        let error = Schema::parse("a.json", text).unwrap_err();
        let is_there = matches!(&error.place, Place::Source(_, at) if text[at.clone()] == *culprit);
        assert!(is_there, "{error}");
    }
}

#[test]
fn an_optional_property_breaks_an_open_object_and_each_fix_works() {
    let email = ",'email':{'type':'string'}";
    check(
        &open(""),
        &open(email),
        "error ok lossy property-added-to-open-object",
    );
    let report = evolve(&open(""), &open(email));
    assert_eq!(report.findings.len(), 2);
    let witness = report.findings[0].witness.as_ref().unwrap();
    assert_eq!(witness.replay.value.to_string(), r#"{"email": 0}"#);
    assert_eq!(report.findings[0].path, "test.json.email");

    check(
        &closed(""),
        &open(email),
        "ok error error property-not-allowed",
    );
    check(
        &closed(""),
        &closed(email),
        "ok error error property-not-allowed",
    );
    check(&open(""), &open(",'email':{}"), "ok ok lossy field-dropped");
    check(
        &open(email),
        &open(""),
        "ok error error property-removed-from-open-object",
    );
    check(
        &open(email),
        &open(",'email':false"),
        "error ok ok type-changed",
    );
    check(&open(email), &open(email), "ok ok ok");

    let mut options = Options::default();
    options.unknown_fields = Some(UnknownFields::Keep);
    let report = compare(&schema(&open("")), &schema(&open(email)), &options).unwrap();
    assert_eq!(report.rewrite.name(), "ok");
}

#[test]
fn changes_are_judged_by_the_values_that_they_allow() {
    check(
        "{'type':'integer'}",
        "{'type':'number'}",
        "ok error error type-changed",
    );
    check(
        "{'enum':['a','b']}",
        "{'enum':['b']}",
        "error ok ok enum-changed",
    );
    check(
        "{'type':'string'}",
        "{'enum':['a','b','']}",
        "error ok ok enum-changed",
    );
    check(
        "{'type':'integer','minimum':1,'exclusiveMaximum':3}",
        "{'enum':[2,1]}",
        "ok ok ok",
    );
    check(
        "{'type':['null','boolean']}",
        "{'oneOf':[{'const':null},{'type':'boolean'}]}",
        "ok ok ok",
    );
    check(
        "{'maximum':0.2}",
        "{'exclusiveMaximum':0.2}",
        "error ok ok limit-changed",
    );
    check(
        "{'maxLength':3}",
        "{'allOf':[{'maxLength':9},{'maxLength':4}]}",
        "ok error error limit-changed",
    );
    check(
        "{}",
        "{'required':['a'],'default':{'a':1}}",
        "error ok ok required-changed",
    );
    check("{'title':'a'}", "{'format':'date','x-owner':1}", "ok ok ok");
    let list = |ty| format!("{{'properties':{{'n':{{'type':'{ty}'}},'next':{{'$ref':'#'}}}}}}");
    check(
        &list("number"),
        &list("integer"),
        "error ok ok type-changed",
    );
}

#[test]
fn a_keyword_outside_the_subset_matters_only_if_it_changed() {
    let (old, new) = ("{'pattern':'a'}", "{'maxItems':9, 'pattern':'b'}");
    check(old, old, "ok ok ok");
    check(old, "{}", "ok unknown unknown unsupported-keyword");
    let report = evolve(old, new);
    let finding = report
        .findings
        .iter()
        .find(|it| it.kind == "unsupported-keyword")
        .unwrap();
    assert_eq!(&new[finding.new.span.clone()], "'pattern'");

    let choice = |b: &str| {
        format!("{{'oneOf':[{{'required':['a']}},{{'$ref':'#/$defs/b'}}],'$defs':{{'b':{b}}}}}")
    };
    check(
        &choice("{'title':'x'}"),
        &choice("{'title':'y'}"),
        "ok ok ok",
    );
    check(
        &choice("{}"),
        &choice("{'required':['b']}"),
        "unknown unknown unknown unsupported-keyword",
    );

    // A witness must satisfy the pattern, so it can only come from an example.
    let text = |extra| format!("{{'type':'string','pattern':'^x'{extra}}}");
    check(
        &text(""),
        &text(",'maxLength':1"),
        "unknown ok ok limit-changed",
    );
    check(
        &text(",'examples':['xy']"),
        &text(",'maxLength':1"),
        "error ok ok limit-changed",
    );
}
