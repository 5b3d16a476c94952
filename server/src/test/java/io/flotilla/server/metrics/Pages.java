package io.flotilla.server.metrics;

import java.util.List;

/** Renders metric groups as a scrape would. */
final class Pages {
    private Pages() {}

    static String of(MetricGroup... groups) {
        MetricsPage page = new MetricsPage();
        page.add(List.of(groups));
        return "\n" + page.render();
    }
}
