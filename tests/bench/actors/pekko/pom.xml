<!-- The libraries of Workloads.java. run.mjs asks Maven only for their class path. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>gossamer.bench</groupId>
  <artifactId>pekko-workloads</artifactId>
  <version>0</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-cluster-sharding_2.13</artifactId>
      <version>2.1.0</version>
    </dependency>
  </dependencies>
</project>
