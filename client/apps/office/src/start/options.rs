//! Options of `tamga start`.

#[derive(Debug)]
pub struct StartOptions {
    pub port: u16,
}
