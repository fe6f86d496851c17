//! The random sample of stations for a quick count.
//!
//! Each station gets a ticket, which is a hash of a random seed and the station's id, and the lowest tickets are drawn.
//! The commitment is the SHA-256 of the sample's file. Because that file contains the seed, the commitment reveals
//! nothing about the stations, and can be published before election day.

use crate::error::AnalysisError;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use tamga_ledger::ids::Digest;
use tamga_ledger::parallel::{SAMPLE_CONTEXT, draw_lowest_tickets};
use tamga_platform::entropy::{Entropy, random_bytes};

/// The maximum size, in bytes, of a file that holds a quick count's sample of stations.
pub const SAMPLE_BYTES_MAX: u64 = 128 << 20;

/// A simple random sample of stations, together with the file that records it.
#[derive(Debug, Clone)]
pub struct Sample {
    content: SampleFile,
    bytes: Vec<u8>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct SampleFile {
    format: String,
    seed: Digest,
    /// The ids of the drawn stations, in the order of `stations`.
    drawn: Vec<String>,
    /// The ids of all stations that could have been drawn.
    stations: Vec<String>,
}

impl Sample {
    /// Draws a random sample of `size` stations. The ids in `stations` must be distinct.
    ///
    /// # Errors
    /// Fails if `size` is less than 2 or more than the number of stations.
    pub fn draw(stations: Vec<String>, size: usize, entropy: &dyn Entropy) -> Result<Self, AnalysisError> {
        if !(2..=stations.len()).contains(&size) {
            return Err(AnalysisError::SampleSize { stations: stations.len() });
        }
        let seed = Digest(random_bytes(entropy));
        let drawn = lowest_tickets(&seed, &stations, size);
        let content = SampleFile { format: SAMPLE_CONTEXT.to_owned(), seed, drawn, stations };
        let mut bytes = serde_json::to_vec_pretty(&content).map_err(|_| AnalysisError::NotASample)?;
        bytes.push(b'\n');
        Ok(Self { content, bytes })
    }

    /// Parses a sample file, and verifies it by repeating the random draw. If `commitment` is given, the file must
    /// match it.
    ///
    /// # Errors
    /// Fails if the file is not a sample, has been edited, or does not match the commitment.
    pub fn from_bytes(bytes: Vec<u8>, commitment: Option<&Digest>) -> Result<Self, AnalysisError> {
        let content =
            serde_json::from_slice::<SampleFile>(&bytes).ok().filter(|content| content.format == SAMPLE_CONTEXT);
        let sample = Self { content: content.ok_or(AnalysisError::NotASample)?, bytes };
        let found = sample.commitment();
        if commitment.is_some_and(|commitment| *commitment != found) {
            return Err(AnalysisError::OtherCommitment { found });
        }
        let SampleFile { seed, drawn, stations, .. } = &sample.content;
        if *drawn != lowest_tickets(seed, stations, drawn.len()) {
            return Err(AnalysisError::SampleEdited);
        }
        Ok(sample)
    }

    /// Returns the contents of the sample's file, which must stay secret until the polls have closed.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the SHA-256 digest of the sample's file, which serves as a commitment to the sample.
    #[must_use]
    pub fn commitment(&self) -> Digest {
        Digest(Sha256::digest(&self.bytes).into())
    }

    /// Returns the seed, from which a parallel count repeats the draw. It must stay secret until the polls have closed.
    #[must_use]
    pub const fn seed(&self) -> Digest {
        self.content.seed
    }

    /// Returns the ids of the drawn stations.
    #[must_use]
    pub fn drawn(&self) -> &[String] {
        &self.content.drawn
    }

    /// Returns the number of stations that could have been drawn.
    #[must_use]
    pub const fn population(&self) -> usize {
        self.content.stations.len()
    }
}

fn lowest_tickets(seed: &Digest, stations: &[String], size: usize) -> Vec<String> {
    draw_lowest_tickets(seed, stations, size).into_iter().map(|index| stations[index].clone()).collect()
}
