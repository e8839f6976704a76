# SPDX-License-Identifier: Apache-2.0
"""The Compose keys that Wherry's reader knows, by their full path.

A path leaves out list positions and the names that users choose: services.networks.aliases.
"""
import pathlib
import re

TOP = pathlib.Path(__file__).resolve().parents[2]

# Where the keys of each table of the reader stand in a file.
TABLES = {
    "compose.c root_keys": "",
    "compose_auto_update.c keys": "services.x-wherry.update",
    "compose_autoscale.c keys": "services.x-wherry.autoscale",
    "compose_backup.c service_keys": "services.x-wherry.backup",
    "compose_backup.c volume_keys": "volumes.x-wherry.backup",
    "compose_blkio.c blkio_keys": "services.blkio_config",
    "compose_blkio.c bytes_keys": "services.blkio_config.device_read_bps services.blkio_config.device_write_bps",
    "compose_blkio.c operations_keys": "services.blkio_config.device_read_iops services.blkio_config.device_write_iops",
    "compose_blkio.c weight_keys": "services.blkio_config.weight_device",
    "compose_build.c build_keys": "services.build",
    "compose_build.c keys": "services.build.secrets",
    "compose_build.c limit_keys": "services.build.x-wherry",
    "compose_contents.c content_keys": "configs secrets",
    "compose_contents.c external_keys": "configs.external secrets.external",
    "compose_contents.c reference_keys": "services.configs services.secrets",
    "compose_contents.c reference_wherry_keys": "services.secrets.x-wherry",
    "compose_contents.c secret_wherry_keys": "secrets.x-wherry",
    "compose_deploy.c deploy_keys": "services.deploy",
    "compose_deploy.c limit_keys": "services.deploy.resources.limits",
    "compose_deploy.c placement_keys": "services.deploy.placement",
    "compose_deploy.c preference_keys": "services.deploy.placement.preferences",
    "compose_deploy.c reservation_keys": "services.deploy.resources.reservations",
    "compose_deploy.c resource_keys": "services.deploy.resources",
    "compose_deploy.c restart_keys": "services.deploy.restart_policy",
    "compose_devices.c device_keys": "services.devices",
    "compose_environment.c entry_keys": "services.env_file",
    "compose_extends.c keys": "services.extends",
    "compose_forward_auth.c auth_keys": "services.x-wherry.ingress.forward-auth",
    "compose_generic.c discrete_keys": "services.deploy.resources.reservations.generic_resources.discrete_resource_spec",
    "compose_generic.c generic_keys": "services.deploy.resources.reservations.generic_resources",
    "compose_gpus.c request_keys": "services.gpus services.deploy.resources.reservations.devices",
    "compose_health.c depends_keys": "services.depends_on",
    "compose_health.c health_keys": "services.healthcheck",
    "compose_post_start_pre_stop.c hook_keys": "services.post_start services.pre_stop",
    "compose_include.c keys": "include",
    "compose_ingress.c keys": "x-wherry",
    "compose_ingress.c route_keys": "services.x-wherry.ingress",
    "compose_lifecycle.c backoff_keys": "services.x-wherry.backoff",
    "compose_lifecycle.c sidecar_keys": "services.x-wherry.start-after",
    "compose_limits.c ulimit_keys": "services.ulimits",
    "compose_logging.c logging_keys": "services.logging",
    "compose_logging.c option_keys": "services.logging.options",
    "compose_networks.c attachment_keys": "services.networks",
    "compose_networks.c external_keys": "networks.external",
    "compose_networks.c ipam_keys": "networks.ipam",
    "compose_networks.c network_keys": "networks",
    "compose_networks.c range_keys": "networks.ipam.config",
    "compose_prestart.c owner_keys": "services.volumes.x-wherry",
    "compose_prestart.c scratch_keys": "services.x-wherry.scratch",
    "compose_pre_start.c step_keys": "services.pre_start",
    "compose_pre_start.c step_wherry_keys": "services.pre_start.x-wherry",
    "compose_ports.c port_keys": "services.ports",
    "compose_ports.c port_wherry_keys": "services.ports.x-wherry",
    "compose_process.c storage_keys": "services.storage_opt",
    "compose_rollout.c rollback_keys": "services.deploy.rollback_config",
    "compose_rollout.c update_keys": "services.deploy.update_config",
    "compose_service.c service_keys": "services",
    "compose_probe.c check_keys": "services.x-wherry.readiness services.x-wherry.liveness services.x-wherry.startup",
    "compose_probe.c grpc_keys": "services.x-wherry.probe.grpc services.x-wherry.readiness.grpc services.x-wherry.liveness.grpc services.x-wherry.startup.grpc",
    "compose_probe.c http_keys": "services.x-wherry.probe.http services.x-wherry.readiness.http services.x-wherry.liveness.http services.x-wherry.startup.http",
    "compose_probe.c probe_keys": "services.x-wherry.probe",
    "compose_probe.c tcp_keys": "services.x-wherry.probe.tcp services.x-wherry.readiness.tcp services.x-wherry.liveness.tcp services.x-wherry.startup.tcp",
    "compose_pod.c pod_keys": "services.x-wherry.pod",
    "compose_stateful.c keys": "services.x-wherry.stateful",
    "compose_names.c name_keys": "services.x-wherry.names",
    "compose_names.c port_keys": "services.x-wherry.service-ports",
    "compose_sleep.c keys": "services.x-wherry.sleep x-wherry.sleep",
    "compose_tmpfs.c details_keys": "services.volumes.tmpfs",
    "compose_volumes.c bind_option_keys": "services.volumes.bind",
    "compose_volumes.c external_keys": "volumes.external",
    "compose_volumes.c mount_keys": "services.volumes",
    "compose_volumes.c volume_keys": "volumes",
    "compose_volumes.c volume_option_keys": "services.volumes.volume",
    "compose_volumes.c volume_wherry_keys": "volumes.x-wherry",
    "compose_wherry.c keys": "services.x-wherry",
    "compose_wherry.c single_keys": "services.x-wherry.single",
}

# The keys that it reads without a table.
OTHERS = """networks.driver_opts.parent networks.driver_opts.macvlan_mode services.x-ports
volumes.driver_opts.type volumes.driver_opts.device volumes.driver_opts.o volumes.driver_opts.size""".split()

# The mappings whose keys are names that users choose.
NAMED = {"services", "networks", "volumes", "configs", "secrets", "services.networks", "services.depends_on", "services.ulimits"}


def join(path, key):
    return f"{path}.{key}" if path else key


def tables():
    """Yield the name and the text of each table, with its macros expanded."""
    for source in TOP.glob("cli/compose/**/*.c"):
        text = source.read_text()
        for name, body in re.findall(r"^#define (\w+_KEYS) ((?:.*\\\n)*.*)", text, re.M):
            text = text.replace(f"    {name},", body)
        for name, body in re.findall(r"struct compose_key (\w+)\[\] = \{\n(.*?)^ *\};", text, re.M | re.S):
            yield f"{source.name} {name}", body


def reader_keys():
    """Map each path to False if the reader's table says that it is ignored or refused, else to True."""
    keys = dict.fromkeys(OTHERS, True)
    for table, body in tables():
        if table not in TABLES:
            raise SystemExit(f"add '{table}' to TABLES in tests/differential/compose_keys.py")
        for key, rest in re.findall(r'\{"([^"]+)",([^{]*)', body):
            for path in TABLES[table].split(" "):
                keys[join(path, key)] = not re.search("KEY_(IGNORED|REFUSED|LATER)|read_ignored", rest)
    return keys


def specified_keys():
    """The paths of the Compose specification's keys that tests/fixtures lists."""
    for line in (TOP / "tests/fixtures/compose_keys").read_text().splitlines():
        if not line.startswith("#"):
            where, key = line.split()
            parts = where.split(".") if where != "." else []
            yield ".".join([*parts[:1], *parts[2:], key])


def paths_in(node, path="", named=False):
    """Yield the path of each key of a parsed Compose file."""
    if isinstance(node, list):
        for item in node:
            yield from paths_in(item, path)
    elif isinstance(node, dict):
        for key, value in node.items():
            if key == "<<" or named:
                yield from paths_in(value, path)
            else:
                yield join(path, key)
                yield from paths_in(value, join(path, key), join(path, key) in NAMED)
