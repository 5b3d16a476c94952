package io.flotilla.example;

/** A partition's position before and after one transaction. */
record Move(Position from, Position to) {}
