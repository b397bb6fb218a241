use seedbed_test_size::size;

use super::*;

const SIZE: Size = Size {
    width: 110,
    height: 34,
};

fn open(query: &str) -> Result<WebLab, String> {
    let parameters: Vec<_> = query
        .split('&')
        .filter_map(|pair| pair.split_once('='))
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .collect();
    WebLab::open(&Link::from_parameters(&parameters)?, SIZE)
}

fn press(lab: &mut WebLab, key: &str) {
    assert_eq!(lab.handle(Request::Key(key.to_owned())), Flow::GoOn);
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_link_reopens_every_step_and_the_time_between_steps() {
    let heartbeat = size("300ms", "7ms");
    let query =
        format!("scenario=ddia/5-3&set=heartbeat={heartbeat}&seed=18446744073709551615&step=0");
    let mut lab = open(&query).unwrap();
    let others = [".", "6", ">", "z", ",", "End", "ArrowLeft"];
    for key in std::iter::repeat_n("ArrowRight", size(3, 12)).chain(others) {
        press(&mut lab, key);
        let screen = lab.screen();
        let link = Link::from_parameters(&screen.link).unwrap();
        let reopened = WebLab::open(&link, SIZE).unwrap().screen();
        assert_eq!(reopened.link, screen.link);
        assert_eq!(reopened.digest, screen.digest, "{link:?}");
    }
}

#[test]
fn a_link_is_not_exact_after_a_fault_was_injected_by_hand() {
    let mut lab = open("scenario=ddia/5-3&at_ms=5").unwrap();
    assert!(lab.link_is_exact());
    press(&mut lab, "c");
    assert!(!lab.link_is_exact());
}

#[test]
fn the_buttons_of_a_lesson_and_of_a_prompt_have_the_labels_that_the_page_expects() {
    let keys_of = |lab: &WebLab, label| {
        let mut controls = lab.controls();
        controls.retain(|control| control.button == Some(label));
        Vec::from_iter(controls.into_iter().map(|control| control.key))
    };
    let mut lab = open("scenario=storage/page-split&at_ms=0").unwrap();
    for (label, key) in [("next", "n"), ("back", "N"), ("why", "w"), ("command", "o")] {
        assert_eq!(keys_of(&lab, label), [key]);
    }
    assert!(keys_of(&lab, "erase").is_empty());
    press(&mut lab, "o");
    assert_eq!(keys_of(&lab, "erase").len(), 1);
    let lab = open("scenario=ddia/5-3&at_ms=0").unwrap();
    assert_eq!(keys_of(&lab, "suggestion"), ["A"]);
}

#[test]
fn settings_apply_to_other_seeds_but_not_to_the_catalog() {
    let digest = |query| open(query).unwrap().screen().digest;
    let mut lab = open("scenario=ddia/5-3&set=heartbeat=7ms&keys=sG").unwrap();
    assert_eq!(
        lab.screen().digest,
        digest("scenario=ddia/5-3&set=heartbeat=7ms&seed=2")
    );
    assert_ne!(lab.screen().digest, digest("scenario=ddia/5-3&seed=2"));
    assert_eq!(lab.handle(Request::Catalog), Flow::GoOn);
    assert_eq!(lab.link(), None);
    for key in ["/", "5", "-", "2", "Enter", "End"] {
        press(&mut lab, key);
    }
    assert!(lab.link().unwrap().settings.is_empty());
    assert!(lab.link_is_exact());
}

#[test]
fn a_bad_link_is_explained() {
    for (query, expected) in [
        ("seed=1", "needs a scenario"),
        ("scenario=ddia/5-33", "ddia/5-3`"),
        ("scenario=ddia/5-3&sed=1", "unknown parameter \"sed\""),
        ("scenario=ddia/5-3&seed=-1", "`seed` must be a whole number"),
        ("scenario=ddia/5-3&at_ms=", "`at_ms` must be"),
        ("scenario=ddia/5-3&at_ms=0.1234567", "`at_ms` must be"),
        (
            "scenario=ddia/5-3&at_ms=99999999999999999",
            "`at_ms` must be",
        ),
        ("scenario=ddia/5-3&set=hartbeat=1ms", "heartbeat"),
        ("scenario=ddia/5-3&set=heartbeat=soon", "soon"),
        ("scenario=ddia/5-3&keys=q", "leaves the lab"),
    ] {
        let error = open(query).err().expect(query);
        assert!(error.contains(expected), "{query}: {error}");
    }
}

#[test]
fn a_light_page_replaces_each_colour_with_that_of_the_light_theme() {
    let css = include_str!("../../../../book/lab/lab.css");
    let hex = |colour| {
        let [red, green, blue] = picture::rgb(colour).unwrap();
        format!("#{red:02x}{green:02x}{blue:02x}")
    };
    let [dark, light] = [Theme::Dark, Theme::Light].map(crate::tests::colours);
    for (dark, light) in dark.into_iter().zip(light) {
        let rule = format!("[fill=\"{}\"] {{ fill: {}; }}", hex(dark), hex(light));
        assert!(css.contains(&rule), "lab.css lacks {rule}");
    }
}

const SINGLE_LEADER: &[Nodes] = &[Nodes::of("single-leader")];
const LEADERLESS: &[Nodes] = &[Nodes::of("leaderless")];

fn open_with(nodes: &'static [Nodes], scenario: &str) -> Result<WebLab, String> {
    let link = Link::from_parameters(&[("scenario".to_owned(), scenario.to_owned())])?;
    WebLab::open_with(nodes, &link, SIZE)
}

#[test]
fn a_protocol_that_the_lab_lacks_is_refused_in_a_link_and_in_a_setting() {
    let error = open_with(SINGLE_LEADER, "ddia/5-10").err().unwrap();
    assert_eq!(error, "this lab does not have the protocol of ddia/5-10");
    let settings = ["protocol=leaderless".to_owned()];
    let scenario = "storage/hash-index";
    open_with(Nodes::ALL, scenario)
        .unwrap()
        .host
        .set(&settings)
        .unwrap();
    let error = open_with(SINGLE_LEADER, scenario)
        .unwrap()
        .host
        .set(&settings)
        .unwrap_err();
    assert!(
        error.contains("`leaderless` is not available here"),
        "{error}"
    );
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn another_lab_resumes_a_scenario_a_suggestion_or_the_tour_from_the_catalog() {
    let search: Vec<String> = "/ddia/5-3".chars().map(String::from).collect();
    let search: Vec<&str> = search.iter().map(String::as_str).collect();
    for keys in [
        vec!["Enter"],
        vec!["ArrowDown", "A"],
        [&search[..], &["Enter"]].concat(),
    ] {
        let [mut complete, mut partial] = [Nodes::ALL, LEADERLESS].map(|nodes| {
            let mut lab = open_with(nodes, "ddia/5-10").unwrap();
            assert_eq!(lab.handle(Request::Catalog), Flow::GoOn);
            for key in &keys {
                press(&mut lab, key);
            }
            lab
        });
        assert_eq!(complete.take_handover(), None);
        let handover = partial.take_handover().unwrap();
        let resumed = WebLab::resume(SINGLE_LEADER, &handover, SIZE);
        assert_eq!(resumed.screen().text, complete.screen().text, "{keys:?}");
    }
}
