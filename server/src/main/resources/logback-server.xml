<configuration>
  <appender name="STDOUT" class="io.flotilla.server.StallTolerantAppender">
    <filter class="io.flotilla.server.RaftShutdownLogFilter"/>
    <filter class="io.flotilla.server.ClosedStreamLogFilter"/>
    <filter class="io.flotilla.server.RepeatedLineFilter"/>
    <file>${FLOTILLA_LOG_FILE:-}</file>
    <maxFileSize>${FLOTILLA_LOG_FILE_MAX_SIZE:-64MB}</maxFileSize>
    <encoder class="io.flotilla.server.EscapingEncoder">
      <pattern>%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level %logger{0} - %msg%n%ex{8}</pattern>
    </encoder>
  </appender>
  <logger name="io.flotilla" level="${FLOTILLA_LOG_LEVEL:-INFO}"/>
  <!-- Ratis logs every step of an election; quorum.raft logs what an operator needs. -->
  <logger name="org.apache.ratis" level="${FLOTILLA_RATIS_LOG_LEVEL:-ERROR}"/>
  <root level="WARN">
    <appender-ref ref="STDOUT"/>
  </root>
</configuration>
