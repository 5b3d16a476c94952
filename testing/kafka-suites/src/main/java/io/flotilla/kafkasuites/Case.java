package io.flotilla.kafkasuites;

/** One test method. Its name, which has no package, is unique. */
record Case(String className, String method) {
    static Case parse(String line) {
        return new Case(line.substring(0, line.indexOf('#')), line.substring(line.indexOf('#') + 1));
    }

    String name() {
        return className.substring(className.lastIndexOf('.') + 1) + "." + method;
    }

    @Override
    public String toString() {
        return className + "#" + method;
    }
}
