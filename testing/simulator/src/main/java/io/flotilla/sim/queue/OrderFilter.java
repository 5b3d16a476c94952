package io.flotilla.sim.queue;

import java.util.List;
import java.util.Random;
import java.util.function.Predicate;

/**
 * A value of {@code share.filter}, and the orders that it selects. Shares no code with the product's filters.
 *
 * @param needsFields whether the result depends on the order's fields
 */
record OrderFilter(String text, Predicate<Order> selects, Predicate<Order> needsFields) {
    static final String KEY = "share.filter";

    /** Can read every order. */
    static final OrderFilter BY_HEADER =
            new OrderFilter("region = 'eu-west'", order -> order.region().equals("eu-west"));

    /**
     * The first is that of a group without a filter. The others select at most about a quarter, since the cleaner
     * rewrites a segment only if all groups have finished half of it.
     */
    private static final List<OrderFilter> ALL = List.of(
            new OrderFilter("", order -> true),
            BY_HEADER,
            new OrderFilter("region NOT LIKE 'eu-%'", order -> order.region().startsWith("us-")),
            new OrderFilter("regoin = 'eu-west'", order -> false),
            new OrderFilter("$key IN ('c-01', 'c-02')", order -> order.customer() == 1 || order.customer() == 2),
            new OrderFilter("$value.tier = 'gold'", order -> order.tier().equals("gold"), order -> true),
            new OrderFilter("NOT $value.amount >= 12", order -> order.amount() < 12, order -> true),
            new OrderFilter(
                    "region IS NULL OR $value.tier IS NULL",
                    order -> order.region().isEmpty(),
                    order -> !order.region().isEmpty()),
            new OrderFilter(
                    "$key <> 'c-00' AND $value.amount BETWEEN 20 AND 33",
                    order -> order.customer() != 0 && order.amount() >= 20 && order.amount() <= 33,
                    order -> order.customer() != 0));

    enum Result {
        SELECTED,
        SKIPPED,
        UNREADABLE
    }

    private OrderFilter(String text, Predicate<Order> selects) {
        this(text, selects, order -> false);
    }

    Result apply(Order order) {
        if (!order.hasFields() && needsFields.test(order)) {
            return Result.UNREADABLE;
        }
        return selects.test(order) ? Result.SELECTED : Result.SKIPPED;
    }

    /** Never the empty one. */
    static OrderFilter drawn(Random random) {
        return ALL.get(1 + random.nextInt(ALL.size() - 1));
    }

    static OrderFilter of(String text) {
        return ALL.stream().filter(each -> each.text.equals(text)).findFirst().orElseThrow();
    }
}
