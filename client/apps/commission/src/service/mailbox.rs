//! Passes drafts and signatures between consoles, so that a second organisation can sign without a carried file.
//!
//! The mailbox needs no trust, because the consoles verify what they receive. It lives in memory: senders repeat a
//! letter until its record is in the ledger.

use super::access::Party;
use tamga_enrolment::Rejection;

/// The maximum size of one message between consoles.
pub const LETTER_BYTES_MAX: usize = 8 << 20;
/// The maximum total size of one sender's undelivered messages. `SENDER_LETTERS_MAX` limits their number. Other senders
/// are not affected when one sender reaches a limit.
const SENDER_BYTES_MAX: usize = 4 * LETTER_BYTES_MAX;
const SENDER_LETTERS_MAX: usize = 256;
/// How long an undelivered message is kept. Resending the message restarts this period.
const KEPT_MS: u64 = 10 * 60_000;

struct Letter {
    from: Party,
    to: Party,
    bytes: Vec<u8>,
    sent_ms: u64,
}

/// The undelivered messages between consoles, oldest first.
#[derive(Default)]
pub(super) struct Mailbox(Vec<Letter>);

impl Mailbox {
    pub(super) fn send(&mut self, from: &Party, to: Party, bytes: Vec<u8>, now_ms: u64) -> Result<(), Rejection> {
        self.0.retain(|letter| now_ms.saturating_sub(letter.sent_ms) < KEPT_MS);
        if let Some(same) = self.0.iter_mut().find(|letter| letter.to == to && letter.bytes == bytes) {
            same.sent_ms = now_ms;
            return Ok(());
        }
        let own = self.0.iter().filter(|letter| letter.from == *from);
        let sizes: Vec<usize> = own.map(|letter| letter.bytes.len()).collect();
        let total = sizes.iter().sum::<usize>() + bytes.len();
        if bytes.len() > LETTER_BYTES_MAX || sizes.len() >= SENDER_LETTERS_MAX || total > SENDER_BYTES_MAX {
            return Err(Rejection::MailboxFull);
        }
        self.0.push(Letter { from: from.clone(), to, bytes, sent_ms: now_ms });
        Ok(())
    }

    pub(super) fn take(&mut self, to: &Party) -> Option<Vec<u8>> {
        let index = self.0.iter().position(|letter| letter.to == *to)?;
        Some(self.0.remove(index).bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn letters_are_delivered_once_and_one_sender_cannot_fill_the_mailbox() {
        let mut mailbox = Mailbox::default();
        let district = Party::Territory(2);
        let absent = Party::Territory(3);
        for number in 0..SENDER_LETTERS_MAX {
            mailbox.send(&district, absent.clone(), number.to_be_bytes().to_vec(), 0).unwrap();
        }
        assert_eq!(mailbox.send(&district, Party::Central, vec![1], 0), Err(Rejection::MailboxFull));
        for bytes in [[1], [2], [1]] {
            mailbox.send(&Party::Central, district.clone(), bytes.to_vec(), 0).unwrap();
        }
        assert_eq!([(); 3].map(|()| mailbox.take(&district)), [Some(vec![1]), Some(vec![2]), None]);
        assert_eq!(mailbox.send(&district, Party::Central, vec![1], KEPT_MS), Ok(()), "old letters expire");
    }
}
