//! The core's tests from outside: golden scenarios with their notation, and properties.

mod golden;
mod notation;
mod properties;
