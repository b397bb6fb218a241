//! One learner's version of an exercise, for assessed work.

use serde::{Deserialize, Serialize};

use super::diagnose::{self, Case, Proof};
use super::predict::{self, Truth};
use super::{Answer, DiagnosisExercise, Exercise, Grade, Kind, vary};

/// The reason for the grade of an answer whose [`AnswerKey`] is for other questions.
pub(super) const KEY_MISFIT: &str = "The assignment's stored answers do not fit this exercise.";

/// An exercise with the numbers and hidden causes that a secret key selects.
pub struct Assigned {
    exercise: Exercise,
    answers: Answers,
}

enum Answers {
    Predictions(Vec<Truth>),
    Diagnoses(Vec<Case>),
}

/// The right answers to one version. They are stored, so that a change to the runs changes no grade.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct AnswerKey(Stored);

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Stored {
    /// The exact answer to each question, as a learner could write it.
    Predictions(Vec<String>),
    Diagnoses(Vec<Proof>),
}

impl AnswerKey {
    /// Grades an answer to the version of `exercise` that `key` selects. See [`Assigned::grade`].
    pub fn grade(&self, exercise: &Exercise, key: u64, answer: Answer<'_>) -> Grade {
        self.grade_version(&vary::with_key(exercise, key), answer)
    }

    fn grade_version(&self, version: &Exercise, answer: Answer<'_>) -> Grade {
        let graded = match &self.0 {
            Stored::Predictions(right) => predict::grade_with_key(version, right, answer),
            Stored::Diagnoses(proofs) => diagnose::grade_with_key(version, proofs, answer),
        };
        graded.unwrap_or_else(|invalid| invalid)
    }
}

impl Exercise {
    /// Returns the version for a key, or `None` unless this is a predict exercise. An error is the
    /// grade for an exercise whose files are wrong.
    pub fn assign(&self, key: u64) -> Option<Result<Assigned, Grade>> {
        (self.kind == Kind::Predict).then(|| {
            let exercise = vary::with_key(self, key);
            predict::validate(&exercise)?;
            let answers = Answers::Predictions(predict::truths(&exercise, None)?);
            Ok(Assigned { exercise, answers })
        })
    }

    /// Returns the grade for an answer to assigned predictions if it is invalid or has a blank.
    pub fn incomplete(&self, answer: Answer<'_>) -> Option<Grade> {
        (self.kind == Kind::Predict)
            .then(|| predict::incomplete(&vary::with_key(self, 0), answer))?
    }
}

impl DiagnosisExercise {
    /// Returns the version for a key.
    ///
    /// # Errors
    /// Returns the grade for an exercise whose files are wrong.
    pub fn assign(&self, key: u64) -> Result<Assigned, Grade> {
        let exercise = vary::with_key(&self.0, key);
        diagnose::validate(&exercise)?;
        let answers = Answers::Diagnoses(diagnose::cases(&exercise)?);
        Ok(Assigned { exercise, answers })
    }

    /// Returns the grade for an answer if it is invalid or has a blank.
    pub fn incomplete(&self, answer: Answer<'_>) -> Option<Grade> {
        diagnose::read_complete(&self.0, answer).err()
    }
}

impl Assigned {
    /// Returns the path and the contents of each file that the learner gets.
    pub fn files(&self) -> Vec<(&'static str, String)> {
        match &self.answers {
            Answers::Predictions(_) => predict::assigned_files(&self.exercise),
            Answers::Diagnoses(cases) => diagnose::handout(&self.exercise, cases).1,
        }
    }

    /// Returns a correct answer file.
    pub fn solution(&self) -> String {
        match &self.answers {
            Answers::Predictions(truths) => predict::solved(truths),
            Answers::Diagnoses(cases) => diagnose::sheet(Some(cases)),
        }
    }

    /// Returns the grade of an answer. It is for the teacher,
    /// because its reason can contain the right answer.
    pub fn grade(&self, answer: Answer<'_>) -> Grade {
        self.answer_key().grade_version(&self.exercise, answer)
    }

    /// Returns the right answers.
    pub fn answer_key(&self) -> AnswerKey {
        AnswerKey(match &self.answers {
            Answers::Predictions(truths) => {
                Stored::Predictions(truths.iter().map(Truth::exact_text).collect())
            }
            Answers::Diagnoses(cases) => Stored::Diagnoses(cases.iter().map(Case::proof).collect()),
        })
    }

    /// Returns whether one answer can pass both this version and another.
    pub fn shares_an_answer_with(&self, other: &Self) -> bool {
        match (&self.answers, &other.answers) {
            (Answers::Predictions(a), Answers::Predictions(b)) => {
                a.iter().zip(b).all(|it| it.0.overlaps(it.1))
            }
            (Answers::Diagnoses(a), Answers::Diagnoses(b)) => {
                a.iter().zip(b).all(|it| it.0.shares_an_answer_with(it.1))
            }
            _ => false,
        }
    }
}
