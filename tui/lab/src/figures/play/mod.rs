//! The picture of a cluster that is played by hand.
//!
//! ```text
//!    ann put x 2 ✓ saved                       servers.rs: the latest requests,
//!   ╭─ a ★ leads ─╮         ╭─ b ─────────╮    the servers with their values,
//!   │    x = 2    │──[1]───►│    x = 1    │    and the links with their messages
//!   ╰─────────────╯         ╰─ 1 behind ──╯
//!   [1] a → b  append x = 2  in 36 ms          the messages in flight
//!   a   nothing ▼ 1           ▼ 2              past.rs: the bands of a key
//!   b   nothing       ▼ 1
//!   ✓ no write lost   ! replicas differ        the guarantees
//! ```

mod past;
mod servers;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use seedbed_play::Thing;
use seedbed_play::view::{ClusterPicture, Message, Scene};
use seedbed_sim::Instant;
use seedbed_view::view::marks::{Mark, Sign};

use self::servers::Servers;
use super::Hit;
use super::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Theme, Tint};

/// The width of a column in the list of messages.
const MESSAGE_COLUMNS: i32 = 39;
/// The height from which the picture has room to spare.
const ROOMY_LINES: i32 = 22;

/// A picture, whose scene may be one on the way to the next picture.
pub(crate) struct Figure<'a> {
    pub(crate) picture: &'a ClusterPicture,
    pub(crate) scene: &'a Scene,
    /// The time by which messages are placed on their links.
    pub(crate) now: Instant,
    pub(crate) selected: Option<Thing>,
}

impl Figure<'_> {
    /// Returns the least height that shows the servers, a row of messages and the guarantees.
    pub(crate) fn lines_min(&self, columns: u16) -> u16 {
        let servers = Servers::new(self, columns.into(), false);
        servers.height() as u16 + 1 + u16::from(!self.scene.messages.is_empty())
    }

    /// Draws the picture at the top of an area. Returns its height and its clickable regions.
    pub(crate) fn draw(
        &self,
        theme: Theme,
        area: Rect,
        buffer: &mut Buffer,
    ) -> (u16, Vec<(Rect, Hit)>) {
        let mut surface = Canvas::new(theme, area, buffer);
        let canvas = &mut surface;
        let is_roomy = canvas.height >= ROOMY_LINES;
        let servers = Servers::new(self, canvas.width, is_roomy);
        servers.draw(canvas);

        // The rows that are left go to the messages, the latest key's past, the gaps, and other pasts.
        let mut spare = canvas.height - servers.height() - 1;
        let mut take = |lines: i32| {
            let has_room = lines <= spare;
            spare -= if has_room { lines } else { 0 };
            has_room
        };
        let per_row = (canvas.width / MESSAGE_COLUMNS).max(1) as usize;
        // One row is kept even if it is empty, so that the bands do not jump.
        let wanted_rows = self
            .scene
            .messages
            .len()
            .div_ceil(per_row)
            .max(1 + usize::from(is_roomy));
        let mut message_rows = i32::from(take(1));
        let mut pasts = self.picture.pasts.iter().rev();
        let mut shown =
            Vec::from_iter(pasts.next().filter(|past| take(past.replicas.len() as i32)));
        message_rows += (1..wanted_rows.min(4)).filter(|_| take(1)).count() as i32;
        let gaps = [!shown.is_empty() && take(1), take(1), take(1)].map(i32::from);
        shown.extend(pasts.take_while(|past| take(past.replicas.len() as i32 + 1)));
        shown.sort_by_key(|past| self.scene.keys.iter().position(|key| *key == past.key));

        let mut y = servers.height() + gaps[2];
        let needed = self
            .scene
            .messages
            .len()
            .div_ceil(message_rows.max(1) as usize);
        self.list_messages(canvas, y, message_rows, needed.clamp(1, per_row));
        y += message_rows + gaps[1];
        for (index, past) in shown.iter().enumerate() {
            y += i32::from(index > 0);
            past::draw(canvas, past, self.scene, y);
            y += past.replicas.len() as i32;
        }
        y += gaps[0];
        let mut x = 1;
        // On a narrow screen, what holds gives way to what does not.
        let mut marks = Vec::from_iter(&self.picture.guarantees);
        let columns = |marks: &[&Mark]| marks.iter().map(|it| width(&it.words) + 5).sum::<i32>();
        while columns(&marks) - 2 > canvas.width
            && let Some(index) = marks.iter().rposition(|it| it.sign == Sign::Protection)
        {
            marks.remove(index);
        }
        for mark in marks {
            x += canvas.mark(point(x, y), mark) + 3;
        }
        let height = (y + 1).min(canvas.height) as u16;
        (height, surface.into_hits())
    }

    fn list_messages(&self, canvas: &mut Canvas<'_>, top: i32, rows: i32, per_row: usize) {
        let messages = Vec::from_iter(self.scene.messages.iter().enumerate());
        let (room, step) = (rows as usize * per_row, canvas.width / per_row as i32);
        let place = |index: usize| {
            point(
                1 + step * (index % per_row) as i32,
                top + (index / per_row) as i32,
            )
        };
        let listed = if messages.len() > room {
            room.saturating_sub(1)
        } else {
            room
        };
        for &(index, message) in messages.iter().take(listed) {
            let wait = message
                .arrives_at
                .map(|at| text::short(at.since(self.now.min(at))));
            let wait = wait.map_or("held".to_owned(), |wait| format!("in {wait}"));
            let mut at = place(index);
            canvas.hit(at, step - 1, Hit::Message(index));
            at.x += canvas.text(at, &tag(message), self.ink_of(message)) + 1;
            at.x += canvas.text(at, &message.route, Tint::Plain) + 2;
            let room = place(index).x + step - at.x - width(&wait) - 4;
            let label = text::fit(&message.label.text, room.max(1) as usize);
            at.x += canvas.text(at, &label, Ink::Value(message.label.hue)) + 2;
            canvas.text(
                at,
                &wait,
                if message.arrives_at.is_some() {
                    Tint::Dim
                } else {
                    Tint::Doubtful
                },
            );
        }
        // The others keep at least their numbers, so that they can still be chosen.
        let mut at = place(listed);
        for &(index, message) in messages.iter().skip(listed).filter(|_| rows > 0) {
            let label = format!("{} {}", tag(message), message.route.replace(' ', ""));
            if at.x + width(&label) + 5 > canvas.width && index + 1 < messages.len() {
                canvas.text(at, &format!("+{}", messages.len() - index), Tint::Dim);
                break;
            }
            canvas.hit(at, width(&label), Hit::Message(index));
            at.x += canvas.text(at, &label, Ink::Value(message.label.hue)) + 2;
        }
    }

    fn ink_of(&self, message: &Message) -> Ink {
        match message.number {
            Some(number) if self.selected == Some(Thing::Message(number)) => Tint::Selected.into(),
            _ => Ink::OnBand(message.label.hue),
        }
    }
}

/// Returns a message's number, or a dot while time passes.
fn tag(message: &Message) -> String {
    message
        .number
        .map_or("●".to_owned(), |number| format!("[{number}]"))
}
