package io.flotilla.cli.plan;

/** A node's process.roles. */
enum Roles {
    COMBINED("broker,controller", "combined nodes"),
    CONTROLLER("controller", "controllers"),
    BROKER("broker", "brokers");

    final String value;
    final String plural;

    Roles(String value, String plural) {
        this.value = value;
        this.plural = plural;
    }

    /** A node has both roles unless it names exactly one. */
    static Roles parse(String text) {
        boolean broker = text.contains("broker");
        return broker == text.contains("controller") ? COMBINED : broker ? BROKER : CONTROLLER;
    }

    boolean broker() {
        return this != CONTROLLER;
    }

    boolean controller() {
        return this != BROKER;
    }
}
