package io.flotilla.server.network;

import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Serves grpc.health.v1 with the result of /health/ready, for the whole server and for each service. Thread-safe. */
public final class GrpcHealth {
    public static final long REFRESH_MS = 250;

    private final HealthStatusManager statuses = new HealthStatusManager();
    private final List<String> names = new ArrayList<>(List.of(HealthStatusManager.SERVICE_NAME_ALL_SERVICES));
    private final BooleanSupplier ready;

    public GrpcHealth(List<ServerServiceDefinition> services, BooleanSupplier ready) {
        services.forEach(service -> names.add(service.getServiceDescriptor().getName()));
        this.ready = ready;
        refresh();
    }

    public ServerServiceDefinition definition() {
        return statuses.getHealthService().bindService();
    }

    /** To be called periodically, off the event loops: reading the quorum's status takes Ratis's locks. */
    public void refresh() {
        ServingStatus status = ready.getAsBoolean() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
        names.forEach(name -> statuses.setStatus(name, status));
    }
}
